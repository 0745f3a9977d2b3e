package io.tidemark.tools.cli;

import io.tidemark.text.LogText;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Keeps the credentials in URI arguments out of errors, which often quote a misplaced argument. */
final class UriCredentials {
    private static final String HIDDEN = "***";

    /** One letter is a drive on Windows. */
    private static final Pattern SCHEME = Pattern.compile("[A-Za-z0-9+.-]{2}:/+");

    private static final Pattern CREDENTIALS = Pattern.compile("(?i)@|%40|password=|[?&;](?!sseKmsKeyId=)[^=&]*"
            + "(secret|password|token|signature|key|credential)[^=&]*=");

    private UriCredentials() {}

    /** Replaces all but the scheme of each argument that is a URI or a connection string with credentials. */
    static String hide(String text, List<String> args) {
        String result = text;
        // One argument may be a part of another.
        for (String rest : args.stream()
                .map(UriCredentials::afterScheme)
                .filter(part -> CREDENTIALS.matcher(part).find())
                .sorted(Comparator.comparingInt(String::length).reversed())
                .toList()) {
            // A message may have the argument escaped, or as a path.
            String asPath = rest.replaceAll("/+", "/").replaceFirst("/$", "");
            for (String form : List.of(rest, LogText.escape(rest), asPath, asPath.replace('/', '\\'))) {
                result = result.replace(form, HIDDEN);
            }
        }
        return result;
    }

    private static String afterScheme(String arg) {
        Matcher scheme = SCHEME.matcher(arg);
        return scheme.find() ? arg.substring(scheme.end()) : arg.contains("password=") ? arg : "";
    }
}
