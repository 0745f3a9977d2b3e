package io.tidemark.client.internal.listener;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.OutboxId;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.ResendOptions;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.Compression;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/** One run of {@link Client#resendDeadLetters} or of {@code tidemark dead-letters resend}. Not thread-safe. */
public final class Resend {
    private final Client client;
    private final String topic;
    private final ResendOptions options;
    private long sent;
    private long deleted;

    public Resend(Client client, String topic, ResendOptions options) {
        if (topic.equals(options.to())) {
            throw new IllegalArgumentException("dead letters must go to another topic: to=" + topic);
        }
        this.client = client;
        this.topic = topic;
        this.options = options;
    }

    /** Returns the number of records sent. */
    public long run(BooleanSupplier isCancelled) {
        // The original may have fitted its topic's size limit only because it was compressed.
        try (Producer producer = client.producer(
                ProducerConfig.builder().compression(Compression.GZIP).build())) {
            StoredRecords.read(client, topic, options.max(), records -> {
                move(producer, records);
                return !isCancelled.getAsBoolean();
            });
        }
        return sent;
    }

    /** Says what the run has done, also after a failure. */
    public String summary() {
        return "resent " + sent + ", deleted " + deleted + " from " + topic;
    }

    /** Sends one record at a time, so that a failure leaves no later one sent and not deleted. */
    private void move(Producer producer, List<ConsumedRecord> records) {
        if (!options.keeps()) {
            // Deletes nothing, but fails if the deletion after the sends would be denied. Each run without that right
            // would otherwise send the same dead letters again, up to 500 of them.
            client.admin().deleteRecords(topic, records.get(0).partition(), 0);
        }
        int count = 0;
        try {
            for (ConsumedRecord record : records) {
                send(producer, record);
                count++;
                sent++;
            }
        } finally {
            if (count > 0 && !options.keeps()) {
                delete(records.get(count - 1));
                deleted += count;
            }
        }
    }

    private void send(Producer producer, ConsumedRecord record) {
        try {
            producer.send(copyOf(record)).join();
        } catch (CompletionException | IllegalArgumentException e) {
            Throwable cause = e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
            throw new TidemarkException(
                    cause instanceof TidemarkException known ? known.reason() : ErrorCode.INVALID_REQUEST,
                    "cannot resend a dead letter: " + describe(record) + ", cause=" + cause.getMessage()
                            + "; correct that, or choose a topic with --to",
                    cause);
        }
    }

    private ProducerRecord copyOf(ConsumedRecord record) {
        List<RecordHeader> headers = DeadLetter.originalHeaders(record);
        DeadLetter letter = DeadLetter.of(record).orElse(null);
        String to = options.to();
        // A mistyped name must not make this run empty an ordinary topic.
        if (to != null && letter == null && options.keeps()) {
            return new ProducerRecord(to, record.key(), record.value()).withHeaders(headers);
        }
        if (letter == null) {
            throw new TidemarkException(
                    ErrorCode.INVALID_REQUEST,
                    "the record is not a dead letter: " + describe(record)
                            + "; check the topic's name, or copy the record with --to, --keep and --max 1,"
                            + " and remove it with 'tidemark topic delete-records'",
                    null);
        }
        ProducerRecord copy = to == null
                ? new ProducerRecord(letter.topic(), letter.partition(), record.key(), record.value())
                : new ProducerRecord(to, record.key(), record.value());
        // The record that failed may have been a resent one itself.
        RecordPosition position = new RecordPosition(letter.topic(), letter.partition(), letter.offset());
        ConsumedRecord failed = new ConsumedRecord(position, letter.timestamp(), record.key(), record.value(), headers);
        // The id's checksum covers the topic, which may be another one now.
        Optional<RecordHeader> id = OutboxId.of(failed).map(known -> known.toHeader(copy));
        List<RecordHeader> others = headers.stream()
                .filter(header -> !header.hasKey(DeadLetter.Origin.HEADER))
                .map(header -> header.hasKey(OutboxId.HEADER) ? id.orElse(header) : header)
                .toList();
        return DeadLetter.Origin.of(failed).addTo(copy.withHeaders(others));
    }

    private void delete(ConsumedRecord last) {
        try {
            client.admin().deleteRecords(last.topic(), last.partition(), last.offset() + 1);
        } catch (TidemarkException e) {
            throw new TidemarkException(
                    e.reason(),
                    "cannot delete the dead letters that were resent: " + describe(last) + ", cause=" + e.getMessage()
                            + "; before the next run, use 'tidemark topic delete-records " + last.topic()
                            + " --partition " + last.partition() + " --before " + (last.offset() + 1) + "'",
                    e);
        }
    }

    private static String describe(ConsumedRecord record) {
        return "topic=" + record.topic() + ", partition=" + record.partition() + ", offset=" + record.offset();
    }
}
