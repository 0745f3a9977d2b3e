package io.tidemark.statemachine;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the parts of one host share. The apply thread writes the progress; any thread may read it. */
final class HostContext {
    private static final Logger LOG = LoggerFactory.getLogger(HostContext.class);

    final Settings settings;
    final Client client;
    final Producer producer;
    final BooleanSupplier isHostThread;
    final long id;
    private final SecureRandom random = new SecureRandom();

    /** The offset of the next record to apply. */
    volatile long nextOffset;

    /** Whether the host has caught up once. */
    volatile boolean ready;

    /** Why the host is not applying records, or null. */
    volatile @Nullable String obstacle = "starting";

    HostContext(Settings settings, Client client, BooleanSupplier isHostThread) {
        this.settings = settings;
        this.client = client;
        this.isHostThread = isHostThread;
        this.id = newId();
        // The buffer exceeds the pending commands, so a send has no reason to block for long.
        this.producer = client.producer(ProducerConfig.builder()
                .deliveryTimeout(settings.timeout())
                .bufferBytes(2L * Submissions.PENDING_BYTES_MAX)
                .blockTimeout(Duration.ofSeconds(1))
                .build());
    }

    /** Returns a random value other than 0. */
    long newId() {
        return random.nextLong() | 1;
    }

    <T> CompletableFuture<T> newFuture() {
        return new CallFuture<>(isHostThread);
    }

    long deadlineNs() {
        return System.nanoTime() + settings.timeout().toNanos();
    }

    /** Appends a record to the commands topic, for a caller that repeats it or does without it after a failure. */
    void tryAppend(byte[] record) {
        try {
            producer.send(settings.commands().topic(), 0, null, record, (position, failure) -> {});
        } catch (TidemarkException e) {
            LOG.debug("state machine {} could not send a record", settings.name(), e);
        }
    }

    /** Returns the details for the message of a call that timed out. */
    String describe() {
        final String reason = obstacle;
        return "name=" + settings.name() + ", timeout=" + settings.timeout() + ", appliedOffset=" + (nextOffset - 1)
                + (reason == null
                        ? "; check that enough replicas are in sync, and that no command, query or callback blocks"
                        : "; the host is " + reason);
    }
}
