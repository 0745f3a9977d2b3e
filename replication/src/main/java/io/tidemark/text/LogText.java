package io.tidemark.text;

import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Keeps text from users and from the network from forging log lines or controlling a terminal. */
public final class LogText {
    private static final int LENGTH_MAX = 2000;

    private static final int ESCAPED_TYPES = (1 << Character.CONTROL)
            | (1 << Character.FORMAT)
            | (1 << Character.SURROGATE)
            | (1 << Character.LINE_SEPARATOR)
            | (1 << Character.PARAGRAPH_SEPARATOR);

    private LogText() {}

    /**
     * Returns the value as one line of bounded length. Control characters, line separators and invisible formatting
     * characters become Java escapes. Backslashes stay, so a message with escaped parts can be escaped again.
     */
    public static String escape(@Nullable Object value) {
        return escape(String.valueOf(value), LENGTH_MAX);
    }

    /** Like {@link #escape(Object)}, without a limit on the length. The escapes are valid in a JSON string too. */
    public static String escapeWhole(String text) {
        return escape(text, Integer.MAX_VALUE);
    }

    private static String escape(String text, int lengthMax) {
        int index = plainLength(text, Math.min(text.length(), lengthMax));
        if (index == text.length()) {
            return text;
        }
        StringBuilder line = new StringBuilder().append(text, 0, index);
        while (index < text.length() && line.length() < lengthMax) {
            int codePoint = text.codePointAt(index);
            index += Character.charCount(codePoint);
            switch (codePoint) {
                case '\n' -> line.append("\\n");
                case '\r' -> line.append("\\r");
                case '\t' -> line.append("\\t");
                default -> append(line, codePoint);
            }
        }
        return index < text.length() ? line + "..." : line.toString();
    }

    /** Returns the length of the start that needs no escape, which for most text is all of it. */
    private static int plainLength(String text, int end) {
        int index = 0;
        while (index < end) {
            int codePoint = text.codePointAt(index);
            if (needsEscape(codePoint)) {
                break;
            }
            index += Character.charCount(codePoint);
        }
        return index;
    }

    private static void append(StringBuilder line, int codePoint) {
        if (needsEscape(codePoint)) {
            for (char unit : Character.toChars(codePoint)) {
                line.append("\\u").append(HexFormat.of().toHexDigits(unit));
            }
        } else {
            line.appendCodePoint(codePoint);
        }
    }

    private static boolean needsEscape(int codePoint) {
        return (codePoint < ' ' || codePoint > '~') && (ESCAPED_TYPES & (1 << Character.getType(codePoint))) != 0;
    }
}
