package io.tidemark.statemachine;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.SendCallback;
import io.tidemark.client.TidemarkException;
import io.tidemark.statemachine.core.HostClock;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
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
    final HostClock clock = new HostClock(System.nanoTime());
    final SizeLimit sizeLimit;
    private final SecureRandom random = new SecureRandom();

    private final AtomicLong nextOffset = new AtomicLong();

    /** Whether the host has caught up once. */
    volatile boolean ready;

    /** Why the host is not applying records, or null. */
    volatile @Nullable String obstacle = "starting";

    /** One of the states up to {@code READY}. */
    volatile MachineStatus.State phase = MachineStatus.State.STARTING;

    /** The id of the commands topic, once it is known. */
    volatile @Nullable UUID topicId;

    /** How this host's results differ from those of others, or null. */
    volatile @Nullable String divergence;

    /** The host that should write the snapshots because of differing results, or 0. */
    volatile long betterHost;

    /** Whether commands must wait for a snapshot. */
    volatile boolean isLogFull;

    // Written by the timer thread.
    private long sampledOffset;
    private volatile long progressNs = System.nanoTime();

    HostContext(Settings settings, Client client, BooleanSupplier isHostThread) {
        this.settings = settings;
        this.client = client;
        this.isHostThread = isHostThread;
        this.id = newId();
        this.sizeLimit = new SizeLimit(settings);
        // The buffer exceeds the pending commands, so a send has no reason to block for long.
        this.producer = client.producer(ProducerConfig.builder()
                .deliveryTimeout(settings.timeout())
                .bufferBytes(2L * Submissions.PENDING_BYTES_MAX)
                .blockTimeout(Duration.ofSeconds(1))
                .build());
    }

    /** Returns the offset of the next record to apply. */
    long nextOffset() {
        return nextOffset.get();
    }

    /** Without a fence, because it runs for each record. */
    void advanceTo(long offset) {
        nextOffset.setRelease(offset);
    }

    /** Gives the reason for a wait within the present phase. */
    void setObstacle(String reason) {
        obstacle = reason;
    }

    void enter(MachineStatus.State next, @Nullable String reason) {
        obstacle = reason;
        phase = next;
    }

    /** Returns whether differing results make this host unhealthy, and keep it from writing any snapshot. */
    boolean hasDiverged() {
        return settings.isStrict() && divergence != null;
    }

    void sampleProgress(long nowNs) {
        final long offset = nextOffset();
        if (offset != sampledOffset) {
            sampledOffset = offset;
            progressNs = nowNs;
        }
    }

    /** Returns whether a record was applied within a time, to the precision of the timer. */
    boolean hasProgressed(long withinNs, long nowNs) {
        return nowNs - progressNs < withinNs;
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
        tryAppend(record, (position, failure) -> {});
    }

    /** Calls back only if the producer has taken the record. */
    void tryAppend(byte[] record, SendCallback callback) {
        try {
            producer.send(settings.commands().topic(), 0, null, record, callback);
        } catch (TidemarkException e) {
            LOG.debug("state machine {} could not send a record", settings.name(), e);
        }
    }

    String describeFullLog() {
        return "commands wait for a snapshot, so that the log stays within data.bytes.max: shareBytes="
                + sizeLimit.bytes() + "; find out why snapshots fail or are slow, or raise the limit";
    }

    /** Returns the details for the message of a call that timed out. */
    String describe() {
        final String reason = obstacle;
        return "name=" + settings.name() + ", timeout=" + settings.timeout() + ", appliedOffset=" + (nextOffset() - 1)
                + (isLogFull ? "; " + describeFullLog() : "")
                + (reason == null
                        ? "; check that enough replicas are in sync, and that no command, query or callback blocks"
                        : "; the host is " + reason);
    }
}
