package io.tidemark.coordination.spi;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Properties;
import org.jetbrains.annotations.ApiStatus;

/**
 * Decodes text files as editors save them: UTF-8 or UTF-16, with or without a byte order mark.
 *
 * <p>Meant for Tidemark's own code. Instead, use {@link java.nio.file.Files#readString}.
 */
@ApiStatus.Internal
@SuppressWarnings("exports") // Callers do not need the annotation's module.
public final class TypedText {
    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final String REPLACEMENT = "\uFFFD";

    private TypedText() {}

    /** Returns the text without its byte order mark. Malformed bytes become U+FFFD. */
    public static String decode(byte[] bytes) {
        return withoutMark(new String(bytes, charset(bytes)));
    }

    static String decodeStrictly(byte[] bytes) throws CharacterCodingException {
        return withoutMark(
                charset(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
    }

    /**
     * Parses a properties file. Comments may be in any encoding. Backslashes in a path or a certificate subject need
     * not be doubled.
     *
     * @throws IllegalArgumentException if the file is malformed; the message never quotes its contents
     */
    public static Properties properties(byte[] bytes) {
        // Concatenated files have a byte order mark at the start of each part.
        String text = decode(bytes).replace("\n" + BYTE_ORDER_MARK, "\n");
        List<String> lines = text.lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (!line.startsWith("#") && !line.startsWith("!") && line.contains(REPLACEMENT)) {
                throw new IllegalArgumentException("line " + (i + 1) + " is not UTF-8 (save the file as UTF-8)");
            }
        }
        String escaped = Backslashes.escape(text.lines().toList());
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(escaped));
        } catch (IOException | IllegalArgumentException malformed) {
            // Drop the cause: its message may quote the file.
            throw new IllegalArgumentException("it has a malformed \\u escape (write a backslash as \\\\)");
        }
        return properties;
    }

    /** Without a byte order mark, UTF-16 shows in the zero byte of an ASCII character. */
    private static Charset charset(byte[] bytes) {
        if (bytes.length < 2) {
            return UTF_8;
        }
        if (bytes[0] == 0 || (bytes[0] == (byte) 0xfe && bytes[1] == (byte) 0xff)) {
            return StandardCharsets.UTF_16BE;
        }
        if (bytes[1] == 0 || (bytes[0] == (byte) 0xff && bytes[1] == (byte) 0xfe)) {
            return StandardCharsets.UTF_16LE;
        }
        return UTF_8;
    }

    private static String withoutMark(String text) {
        return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    }
}
