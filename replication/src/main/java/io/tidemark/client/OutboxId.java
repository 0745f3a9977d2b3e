package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The id of a record that was sent through an outbox. It stays the same if the record is published again after a
 * restore of the database, retried, or resent as a dead letter.
 *
 * <pre>{@code
 * Optional<UUID> id = OutboxId.of(message.record()).map(OutboxId::value);
 * }</pre>
 *
 * @param value differs for each send
 */
public record OutboxId(UUID value) {
    /** The header that carries the id, as text: the UUID, a space, and a checksum of the topic, key and value. */
    public static final String HEADER = "tidemark.id";

    private static final Pattern FIELDS =
            Pattern.compile("(\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}) (\\w+)");

    /**
     * Returns a record's id, or empty if it has none. A header that was forwarded to a record with another topic, key
     * or value does not count.
     */
    public static Optional<OutboxId> of(ConsumedRecord record) {
        final byte[] header = record.header(HEADER);
        final Matcher fields = FIELDS.matcher(header == null ? "" : new String(header, UTF_8));
        return fields.matches()
                        && fields.group(2).equals(RecordChecksum.of(record.topic(), record.key(), record.value()))
                ? Optional.of(new OutboxId(UUID.fromString(fields.group(1))))
                : Optional.empty();
    }

    /** Returns the header that gives a record this id. */
    public RecordHeader toHeader(ProducerRecord record) {
        final String fields = value + " " + RecordChecksum.of(record.topic(), record.key(), record.value());
        return new RecordHeader(HEADER, fields.getBytes(UTF_8));
    }
}
