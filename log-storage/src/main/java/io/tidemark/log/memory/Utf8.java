package io.tidemark.log.memory;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Decodes the text of records strictly. Replacing malformed bytes would give different keys the same text. */
public final class Utf8 {
    private static final char REPLACEMENT = '\uFFFD';
    private static final int SHOWN_BYTES_MAX = 16;

    private Utf8() {}

    /** Returns the text, or null if the bytes are not UTF-8. */
    public static @Nullable String decodeOrNull(byte[] bytes) {
        // The constructor is much faster than a CharsetDecoder. Valid text may contain the replacement too, but only
        // valid text encodes to the bytes that it came from.
        final String text = new String(bytes, UTF_8);
        return text.indexOf(REPLACEMENT) < 0 || Arrays.equals(text.getBytes(UTF_8), bytes) ? text : null;
    }

    /**
     * Returns the text of a header's key.
     *
     * @throws IllegalStateException if the bytes are not UTF-8
     */
    public static String decodeHeaderKey(byte[] bytes) {
        final String text = decodeOrNull(bytes);
        if (text == null) {
            throw new IllegalStateException(
                    "the key of a header is not UTF-8 text: key=" + describe(bytes) + "; read it with keyBytes()");
        }
        return text;
    }

    /** Returns the text, or the first bytes in hexadecimal if they are not UTF-8. */
    public static String describe(byte[] bytes) {
        final String text = decodeOrNull(bytes);
        if (text != null) {
            return text;
        }
        final int shown = Math.min(bytes.length, SHOWN_BYTES_MAX);
        return "0x" + HexFormat.of().formatHex(bytes, 0, shown) + (shown < bytes.length ? "..." : "");
    }
}
