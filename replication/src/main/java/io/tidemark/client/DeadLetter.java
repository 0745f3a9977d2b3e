package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The origin and error of a record that a {@link Listener} could not handle. The dead letter has the key, value and
 * headers of that record. A header with the prefix {@code tidemark.dead.} follows for each of these components.
 *
 * @param topic the topic of the original record
 * @param partition its partition
 * @param offset its offset
 * @param timestamp its timestamp in epoch milliseconds
 * @param group the group of the listener
 * @param attempts how often the listener tried the record
 * @param error the class and message of the last exception, and of its causes
 */
public record DeadLetter(
        String topic, int partition, long offset, long timestamp, String group, int attempts, String error) {
    private static final String PREFIX = "tidemark.dead.";
    private static final List<String> NAMES =
            List.of("topic", "partition", "offset", "timestamp", "group", "attempts", "error");

    /**
     * Where a record was first stored. It stays the same through delayed retries and resent dead letters, so it
     * identifies the record.
     *
     * @param topic the topic of the first record
     * @param partition its partition
     * @param offset its offset
     * @param timestamp its timestamp, which tells it from a record of a recreated topic
     */
    public record Origin(String topic, int partition, long offset, long timestamp) {
        /** The header in which a resent dead letter carries its origin. */
        public static final String HEADER = "tidemark.origin";

        private static final Pattern FIELDS =
                Pattern.compile("([\\w.-]{1,255}) (\\d{1,9}) (\\d{1,18}) (-?\\d+) (\\w+)");

        /**
         * Returns the origin in a resent record's header, and otherwise the record's own position. A header that was
         * forwarded to a record with another topic, key or value does not count.
         */
        public static Origin of(ConsumedRecord record) {
            final byte[] header = record.header(HEADER);
            final Matcher fields = FIELDS.matcher(header == null ? "" : new String(header, UTF_8));
            try {
                if (fields.matches()
                        && fields.group(5).equals(RecordChecksum.of(record.topic(), record.key(), record.value()))) {
                    return new Origin(
                            fields.group(1),
                            Integer.parseInt(fields.group(2)),
                            Long.parseLong(fields.group(3)),
                            Long.parseLong(fields.group(4)));
                }
            } catch (NumberFormatException overflow) {
                // No resend has written this header.
            }
            return new Origin(record.topic(), record.partition(), record.offset(), record.timestamp());
        }

        /** Returns a copy of a record, with a header that gives it this origin. */
        public ProducerRecord addTo(ProducerRecord record) {
            final String fields = topic + " " + partition + " " + offset + " " + timestamp + " "
                    + RecordChecksum.of(record.topic(), record.key(), record.value());
            return record.withHeader(HEADER, fields.getBytes(UTF_8));
        }
    }

    /** Reads the headers of a record. Returns empty if the record is not a dead letter. */
    public static Optional<DeadLetter> of(ConsumedRecord record) {
        try {
            return Optional.of(new DeadLetter(
                    text(record, "topic"),
                    Integer.parseInt(text(record, "partition")),
                    Long.parseLong(text(record, "offset")),
                    Long.parseLong(text(record, "timestamp")),
                    text(record, "group"),
                    Integer.parseInt(text(record, "attempts")),
                    text(record, "error")));
        } catch (NumberFormatException missingOrMalformed) {
            return Optional.empty();
        }
    }

    private static String text(ConsumedRecord record, String name) {
        final byte[] value = record.header(PREFIX + name);
        return value == null ? "" : new String(value, UTF_8);
    }

    /** Returns the headers that a dead letter had before its listener added the last origin and error. */
    public static List<RecordHeader> originalHeaders(ConsumedRecord record) {
        final List<RecordHeader> headers = new ArrayList<>(record.headers());
        final Set<String> added = new HashSet<>();
        NAMES.forEach(name -> added.add(PREFIX + name));
        for (int i = headers.size() - 1; i >= 0; i--) {
            if (added.removeIf(headers.get(i)::hasKey)) {
                headers.remove(i);
            }
        }
        return headers;
    }

    /** Returns the headers that carry these components, as UTF-8 text. */
    public List<RecordHeader> toHeaders() {
        final List<Object> values = List.of(topic, partition, offset, timestamp, group, attempts, error);
        return IntStream.range(0, NAMES.size())
                .mapToObj(i -> new RecordHeader(
                        PREFIX + NAMES.get(i), values.get(i).toString().getBytes(UTF_8)))
                .toList();
    }
}
