package io.tidemark.text;

import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Keeps text from users and from the network from forging log lines or controlling a terminal. */
public final class LogText {
    private static final int LENGTH_MAX = 2000;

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
        StringBuilder line = new StringBuilder();
        int index = 0;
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

    private static void append(StringBuilder line, int codePoint) {
        switch (Character.getType(codePoint)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR -> {
                for (char unit : Character.toChars(codePoint)) {
                    line.append("\\u").append(HexFormat.of().toHexDigits(unit));
                }
            }
            default -> line.appendCodePoint(codePoint);
        }
    }
}
