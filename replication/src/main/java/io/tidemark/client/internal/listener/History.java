package io.tidemark.client.internal.listener;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What has happened to a record before it reached its partition. A copy in a retry topic has that in its last header.
 *
 * @param original the record as the handler sees it
 * @param attempts the attempts that it has used
 * @param failedAtMs when the last of them ended, in epoch milliseconds
 * @param delayMs the delay that it was given then
 */
record History(ConsumedRecord original, int attempts, long failedAtMs, long delayMs) {
    private static final String HEADER = "tidemark.retry";

    /** The original's topic, partition, offset, leader epoch and timestamp, and then the other components. */
    private static final Pattern FIELDS =
            Pattern.compile("([\\w.-]+) (\\d+) (\\d+) (-?\\d+) (-?\\d+) (\\d+) (\\d{1,18}) (\\d{1,18})");

    /** A record that something else has written to the retry topic has no history, and is due at once. */
    static History of(ConsumedRecord record, ListenerSettings settings) {
        final byte[] header = record.topic().equals(settings.topic()) ? null : record.header(HEADER);
        final Matcher fields = FIELDS.matcher(header == null ? "" : new String(header, US_ASCII));
        try {
            return fields.matches() ? parse(record, fields) : new History(record, 0, 0, 0);
        } catch (NumberFormatException overflow) {
            return new History(record, 0, 0, 0);
        }
    }

    private static History parse(ConsumedRecord copy, Matcher fields) {
        final ConsumedRecord original = new ConsumedRecord(
                new RecordPosition(fields.group(1), Integer.parseInt(fields.group(2)), Long.parseLong(fields.group(3))),
                Integer.parseInt(fields.group(4)),
                Long.parseLong(fields.group(5)),
                copy.key(),
                copy.value(),
                copy.headers().stream().filter(header -> !header.hasKey(HEADER)).toList());
        return new History(
                original,
                Integer.parseInt(fields.group(6)),
                Long.parseLong(fields.group(7)),
                Long.parseLong(fields.group(8)));
    }

    ListenerStatus.Failure asFailure(int furtherAttempts, Throwable error, boolean isStuck) {
        return new ListenerStatus.Failure(
                original.partition(), original.offset(), attempts + furtherAttempts, error, isStuck);
    }

    ProducerRecord toCopy(String topic, int partition) {
        final String fields =
                original.topic() + " " + original.partition() + " " + original.offset() + " " + original.leaderEpoch()
                        + " " + original.timestamp() + " " + attempts + " " + failedAtMs + " " + delayMs;
        return new ProducerRecord(topic, partition, original.key(), original.value())
                .withHeaders(original.headers())
                .withHeader(HEADER, fields.getBytes(US_ASCII));
    }
}
