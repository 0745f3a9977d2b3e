package io.tidemark.tools.console;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.Compression;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Shutdown;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark dead-letters resend}. */
@Command(
        name = "resend",
        description = {
            "Moves dead letters back to the topic that they came from.",
            "Each is deleted from TOPIC once its copy is stored.",
            "Every group that reads the original topic gets the copy."
        })
final class DeadLettersResendCommand extends ClientCommand implements Runnable {
    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(10);

    @Mixin
    private TopicArgument topic = new TopicArgument();

    @Option(names = "--to", paramLabel = "NAME", description = "Send them to this topic instead.")
    private @Nullable String to;

    @Option(names = "--keep", description = "Delete nothing. A later run then sends the same dead letters again.")
    private boolean keeps;

    @Option(names = "--max", paramLabel = "N", description = "Stop after this many dead letters.")
    private long max = Long.MAX_VALUE;

    private long sent;
    private long deleted;

    @Override
    public void run() {
        String name = topic.require(spec().commandLine());
        if (name.equals(to)) {
            throw usageError("--to must be another topic: to=" + to);
        }
        // The original may have fitted its topic's size limit only because it was compressed.
        ProducerConfig config =
                ProducerConfig.builder().compression(Compression.GZIP).build();
        try (Shutdown shutdown = Shutdown.graceful(SHUTDOWN_GRACE);
                Client client = cluster.connect();
                Producer producer = client.producer(config)) {
            shutdown.hold();
            try {
                StoredRecords.read(client, name, max, records -> {
                    move(client.admin(), producer, records);
                    return !shutdown.isRequested();
                });
            } finally {
                out().println("resent " + sent + ", deleted " + deleted + " from " + name);
            }
        }
    }

    /** Sends one record at a time, so that a failure leaves no later one sent and not deleted. */
    private void move(Admin admin, Producer producer, List<ConsumedRecord> records) {
        int count = 0;
        try {
            for (ConsumedRecord record : records) {
                send(producer, record);
                count++;
                sent++;
            }
        } finally {
            if (count > 0 && !keeps) {
                delete(admin, records.get(count - 1));
                deleted += count;
            }
        }
    }

    private void send(Producer producer, ConsumedRecord record) {
        try {
            producer.send(copyOf(record)).join();
        } catch (CompletionException | IllegalArgumentException e) {
            Throwable cause = e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
            throw new CommandFailure(
                    "cannot resend a dead letter: " + describe(record) + ", cause=" + cause.getMessage()
                            + "; correct that, or choose a topic with --to",
                    cause);
        }
    }

    private ProducerRecord copyOf(ConsumedRecord record) {
        List<RecordHeader> headers = DeadLetter.originalHeaders(record);
        DeadLetter letter = DeadLetter.of(record).orElse(null);
        // A mistyped name must not make this command empty an ordinary topic.
        if (to != null && (letter != null || keeps)) {
            return new ProducerRecord(to, record.key(), record.value()).withHeaders(headers);
        }
        if (letter == null) {
            throw new CommandFailure("the record is not a dead letter: " + describe(record)
                    + "; check the topic's name, or copy the record with --to, --keep and --max 1,"
                    + " and remove it with 'tidemark topic delete-records'");
        }
        return new ProducerRecord(letter.topic(), letter.partition(), record.key(), record.value())
                .withHeaders(headers);
    }

    private static void delete(Admin admin, ConsumedRecord last) {
        try {
            admin.deleteRecords(last.topic(), last.partition(), last.offset() + 1);
        } catch (TidemarkException e) {
            throw new CommandFailure(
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
