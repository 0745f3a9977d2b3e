package io.tidemark.coordination.internal.support;

import java.io.File;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Parses a path in a setting or an option. A leading {@code ~} is the home directory, and other shell syntax is
 * rejected. A name that exists is taken literally, because it may hold data.
 */
public final class TypedPath {
    static final boolean IS_WINDOWS = File.separatorChar == '\\';

    private static final Logger LOG = LoggerFactory.getLogger(TypedPath.class);
    private static final Pattern HOME = Pattern.compile("~([/\\\\].*)?");
    private static final Pattern WINDOWS_ROOT = Pattern.compile("[A-Za-z]:\\\\|\\\\\\\\");
    private static final Pattern REST_OF_NAME = Pattern.compile(IS_WINDOWS ? "[^/\\\\]*" : "[^/]*");
    static final String QUOTE = "[\"'`\u2018\u2019\u201C-\u201E]";
    private static final String BACKSLASHES = " (java.util.Properties needs each backslash doubled)";

    private record Mistake(Pattern pattern, String expected) {
        Mistake(String regex, String expected) {
            this(Pattern.compile(regex), "a path " + expected);
        }
    }

    private static final List<Mistake> MISTAKES = List.of(
            new Mistake("^" + QUOTE + "|" + QUOTE + "$|\"", "without quotes"),
            new Mistake("\\h(#|;|!|//)|^#|;$", "without a comment or semicolon after it"),
            new Mistake(
                    "\\$[{(]|(^|[/\\\\])\\$[A-Za-z_]|\\$[A-Z_]{2}|%(?!\\p{XDigit}{2}%\\p{XDigit}{2})[A-Za-z_][\\w()]+%",
                    "without variables (only a leading ~ is expanded)"),
            new Mistake("^~[^/\\\\]", "without ~USER (only ~ alone is expanded)"),
            new Mistake("^file:/", "and not a URI"),
            new Mistake("\\p{Cntrl}", "without control characters" + BACKSLASHES),
            new Mistake("^[A-Za-z]:([^/\\\\]|$)", "with a separator after its drive" + BACKSLASHES));

    private TypedPath() {}

    /**
     * Parses the value of a key or an option.
     *
     * @throws IllegalArgumentException if the text is not a plain path; the message starts with the name
     */
    public static Path parse(String name, String text) {
        try {
            return parse(text);
        } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException(
                    name + " must be " + invalid.getMessage() + ": value=" + printable(text), invalid);
        }
    }

    /**
     * Parses a path.
     *
     * @throws IllegalArgumentException if the text is not a plain path; the message completes "KEY must be"
     */
    public static Path parse(String text) {
        try {
            return HOME.matcher(text).matches() ? belowHome(text) : checked(text);
        } catch (InvalidPathException invalid) {
            throw new IllegalArgumentException("a path (" + printable(invalid.getReason()) + ")", invalid);
        }
    }

    private static Path belowHome(String text) {
        String home = System.getProperty("user.home", "");
        Path expanded = Path.of(home + text.substring(1).replace('\\', '/'));
        if (hasContent(text)) {
            Path literal = Path.of(text).toAbsolutePath();
            if (hasContent(expanded.toString()) && !SystemSeam.isSameFile(literal, expanded)) {
                throw new IllegalArgumentException("an absolute path, because both " + printable(literal.toString())
                        + " and " + printable(expanded.toString()) + " exist");
            }
            LOG.warn(
                    "using a directory named ~ instead of the home directory, because it has data: path={};"
                            + " configure this absolute path, or move it to {}",
                    printable(literal.toString()),
                    printable(expanded.toString()));
            return literal;
        }
        if (!Path.of(home).isAbsolute()) {
            throw new IllegalArgumentException("a path without ~, because the home directory is unknown");
        }
        return checked(expanded.toString());
    }

    private static Path checked(String text) {
        for (Mistake mistake : MISTAKES) {
            Matcher found = mistake.pattern().matcher(text);
            while (found.find()) {
                Matcher rest = REST_OF_NAME.matcher(text).region(found.end(), text.length());
                if (!exists(rest.lookingAt() ? text.substring(0, rest.end()) : text)) {
                    throw new IllegalArgumentException(mistake.expected() + ", unless that name already exists");
                }
            }
        }
        Path path = Path.of(text);
        if (!IS_WINDOWS && WINDOWS_ROOT.matcher(text).lookingAt()) {
            LOG.warn(
                    "a Windows path is a name in the working directory on this system: path={}",
                    printable(path.toAbsolutePath().toString()));
        }
        return path;
    }

    static boolean exists(String text) {
        try {
            return !text.isEmpty() && SystemSeam.exists(Path.of(text));
        } catch (InvalidPathException impossibleName) {
            return false;
        }
    }

    static boolean hasContent(String text) {
        return exists(text) && !SystemSeam.isEmptyDirectory(Path.of(text));
    }

    static String printable(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", "?");
    }
}
