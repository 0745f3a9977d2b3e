package io.tidemark.log.checkpoint;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The file that names the topic id of a partition's directory, in Kafka's text layout and with Kafka's form of ids. */
public final class PartitionMetadata {

    private static final String VERSION = "version: 0";
    private static final String TOPIC_ID = "topic_id: ";
    private static final Pattern LATER_VERSION = Pattern.compile("version: ([1-9]\\d*)\\R");

    private PartitionMetadata() {}

    public static String encode(UUID topicId) {
        return VERSION + "\n" + TOPIC_ID + idText(topicId) + "\n";
    }

    /**
     * Parses the text of the file.
     *
     * @param text the text of the file, null when there is none
     * @return the topic id, empty when the text is not as it should be
     */
    public static Optional<UUID> parse(@Nullable String text) {
        if (text == null) {
            return Optional.empty();
        }
        final String[] lines = text.strip().split("\r?\n", -1);
        return lines.length == 2 && lines[0].equals(VERSION) && lines[1].startsWith(TOPIC_ID)
                ? parseId(lines[1].substring(TOPIC_ID.length()))
                : Optional.empty();
    }

    public static String idText(UUID id) {
        final ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES);
        bytes.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    /**
     * Reads an id.
     *
     * @return the id, empty when the text is none
     */
    public static Optional<UUID> parseId(String text) {
        try {
            final byte[] bytes = Base64.getUrlDecoder().decode(text);
            if (bytes.length == 2 * Long.BYTES) {
                final ByteBuffer both = ByteBuffer.wrap(bytes);
                return Optional.of(new UUID(both.getLong(), both.getLong()));
            }
            return Optional.empty();
        } catch (final IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Returns the version in the file's text if it is later than the supported one. */
    public static Optional<String> laterVersion(@Nullable String text) {
        final Matcher later = LATER_VERSION.matcher(text == null ? "" : text);
        return later.lookingAt() ? Optional.of(later.group(1)) : Optional.empty();
    }

    /** Whether the text has no id, and is not that of a later version. One that differs in a digit only is corrupt. */
    public static boolean isCorrupt(String text) {
        return parse(text).isEmpty()
                && (laterVersion(text).isEmpty()
                        || parse(text.replaceFirst("\\d", "0")).isPresent());
    }
}
