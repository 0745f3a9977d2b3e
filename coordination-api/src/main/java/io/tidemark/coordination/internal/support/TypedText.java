package io.tidemark.coordination.internal.support;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Decodes the files that people edit. A file is UTF-8, or has a byte order mark that says UTF-16. Comments may be in
 * any encoding, so a parser calls {@link #decode}, and then {@link #check} for all that is not a comment.
 */
public final class TypedText {
    /** Half a surrogate pair, which no valid bytes decode to. */
    private static final String UNDECODABLE = "\uDC00";

    private static final Pattern NOT_TEXT = Pattern.compile("[\\p{Cs}\\x00\\uFEFF]");

    private TypedText() {}

    /** Returns the text after the byte order mark. Malformed bytes become a character that {@link #check} rejects. */
    @SuppressWarnings("deprecation") // The builder needs Commons IO 2.12, and the host may have an older one.
    public static String decode(byte[] bytes) {
        try (BOMInputStream input = new BOMInputStream(
                new ByteArrayInputStream(bytes), ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)) {
            return Charset.forName(Objects.requireNonNullElse(input.getBOMCharsetName(), "UTF-8"))
                    .newDecoder()
                    .onMalformedInput(CodingErrorAction.REPLACE)
                    .replaceWith(UNDECODABLE)
                    .decode(ByteBuffer.wrap(input.readAllBytes()))
                    .toString();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /**
     * Decodes a file that has no comments.
     *
     * @throws IllegalArgumentException if {@link #check} rejects a line
     */
    public static String decodeStrictly(byte[] bytes) {
        String text = decode(bytes);
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            check(lines.get(i), "line " + (i + 1));
        }
        return text;
    }

    /**
     * Rejects decoded text with a character that belongs in no name or value.
     *
     * @param where names the text in the message, such as {@code line 3}
     * @throws IllegalArgumentException with a message that never quotes the text
     */
    public static void check(String text, String where) {
        Matcher found = NOT_TEXT.matcher(text);
        if (found.find()) {
            String problem = switch (found.group()) {
                case "\0" -> "has a zero byte, as in UTF-16 without a byte order mark (save the file as UTF-8)";
                case "\uFEFF" -> "has a stray byte order mark, as where two files were joined (remove it)";
                default -> "is not UTF-8 (save the file as UTF-8)";
            };
            throw new IllegalArgumentException(where + " " + problem);
        }
    }
}
