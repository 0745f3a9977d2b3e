package io.tidemark.tools.cli;

import io.tidemark.text.LogText;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Keeps output of several lines from controlling a terminal. */
public final class SafeText {
    private static final Pattern LINE = Pattern.compile("(?d)(.*?)(\\r?\\n|\\z)");

    private SafeText() {}

    /** Applies {@link LogText#escapeWhole} to each line. JSON that is indented with spaces keeps its value. */
    public static String escape(String text) {
        return LINE.matcher(text)
                .replaceAll(line -> Matcher.quoteReplacement(LogText.escapeWhole(line.group(1)) + line.group(2)));
    }
}
