package io.tidemark.conductor.session;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.log.MetadataCheckpoint;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.StoreRollback;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the coordination store was rolled back. After a change to the metadata of its replicas, the broker
 * increments a counter in the store and then saves it on disk, so a backup that lacks the change has a lower counter.
 * Epochs cannot replace the counter: other brokers raise them again on the restored store.
 *
 * <p>One request is in flight at a time, and one write covers all changes before it. Owned by the conductor.
 */
public final class RollbackDetector {
    private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);

    private final Key key;
    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final BrokerDirectory directory;
    private final Consumer<String> onRollback;
    private final Consumer<Throwable> onFailure;

    private @Nullable Registration registration;
    private @Nullable CompletableFuture<Void> flushed;
    /** The version of the last write; null if the key has to be read first. */
    private @Nullable Version version;

    private boolean hasWritten;
    private boolean isChanged;
    private boolean isInFlight;
    private long dueNs;
    private long nowNs;

    /** Creates a detector that is idle until the broker has registered. */
    public RollbackDetector(
            int brokerId,
            Coordination coordination,
            CoordinationCalls calls,
            BrokerDirectory directory,
            Consumer<String> onRollback,
            Consumer<Throwable> onFailure) {
        this.key = MetadataKeys.brokerCheckpoint(brokerId);
        this.coordination = coordination;
        this.calls = calls;
        this.directory = directory;
        this.onRollback = onRollback;
        this.onFailure = onFailure;
    }

    /** Returns the error message if a counter is below a value that the store confirmed before it was read. */
    static @Nullable String compare(Key key, Optional<Entry> found, long confirmed) {
        long stored = MetadataJson.numberOf(found);
        return stored < confirmed
                ? StoreRollback.message("key=" + key + ", stored=" + stored + ", expected=" + confirmed)
                : null;
    }

    /** Sets the counters of the other brokers to 0. Runs {@code then} afterwards, or after a request has failed. */
    static void resetCheckpoints(Coordination coordination, CoordinationCalls calls, int brokerId, Runnable then) {
        Key own = MetadataKeys.brokerCheckpoint(brokerId);
        byte[] zero = MetadataJson.encodeNumber(0);
        calls.then(
                coordination.list(MetadataKeys.BROKER_CHECKPOINTS, ReadMode.LINEARIZABLE),
                found -> found.entries().stream()
                        .filter(entry -> !entry.key().equals(own) && !Arrays.equals(entry.value(), zero))
                        .findFirst()
                        .ifPresentOrElse(
                                entry -> calls.then(
                                        coordination.commit(Txn.builder()
                                                .update(entry.key(), zero, entry.version())
                                                .build()),
                                        result -> resetCheckpoints(coordination, calls, brokerId, then),
                                        failure -> then.run()),
                                then),
                failure -> then.run());
    }

    /** The broker has registered, or the metadata of one of its replicas has changed. */
    public void changed() {
        isChanged = true;
        checkSoon();
    }

    /** Checks at the next tick; called after an outage of the store, which every restore causes. */
    public void checkSoon() {
        dueNs = nowNs;
    }

    /** Whether this process has written a checkpoint. */
    public boolean hasWritten() {
        return hasWritten;
    }

    /** Sends the request that is due. An unregistered broker sends none: {@link BrokerSession} checks for it. */
    public int tick(@Nullable Registration current, long now) {
        nowNs = now;
        registration = current;
        if (current == null || isInFlight || dueNs - now > 0) {
            return 0;
        }
        send(current);
        return 1;
    }

    /** At shutdown: completes when pending changes are covered, or one attempt has failed. */
    public CompletionStage<Void> flush() {
        if (flushed != null) {
            return flushed;
        }
        CompletableFuture<Void> result = new CompletableFuture<>();
        flushed = result;
        if (!isInFlight) {
            finished(true);
        }
        return result;
    }

    private void send(Registration current) {
        isInFlight = true;
        dueNs = nowNs + CHECK_INTERVAL_NS;
        if (isChanged && version != null) {
            write(current, directory.metadataCheckpoint().sequence() + 1, version);
        } else {
            calls.then(coordination.get(key, ReadMode.LINEARIZABLE), found -> check(current, found), this::failed);
        }
    }

    private void check(Registration current, Optional<Entry> found) {
        long confirmed = directory.metadataCheckpoint().sequence();
        String problem;
        try {
            // A rebuild removes the key, but only while brokers are stopped.
            problem = found.isPresent() || hasWritten ? compare(key, found, confirmed) : null;
        } catch (MetadataFormatException corrupt) {
            // This is no evidence of a rollback, and the operator can repair the value.
            failed(corrupt);
            return;
        }
        if (problem != null && !current.session().isValid(Duration.ZERO)) {
            // The next registration finds the same evidence, and also stops the other brokers.
            finished(false);
        } else if (problem != null) {
            onRollback.accept(problem);
            finished(false);
        } else if (isChanged) {
            write(
                    current,
                    Math.max(confirmed, MetadataJson.numberOf(found)) + 1,
                    found.map(Entry::version).orElse(null));
        } else {
            finished(true);
        }
    }

    private void write(Registration current, long sequence, @Nullable Version expected) {
        isChanged = false;
        version = null;
        byte[] value = MetadataJson.encodeNumber(sequence);
        Txn.Builder txn = expected == null
                ? Txn.builder().create(key, value)
                : Txn.builder().update(key, value, expected);
        calls.then(
                coordination.commit(txn.build()),
                result -> {
                    if (result instanceof TxnResult.Committed committed) {
                        version = committed.versions().get(0);
                        hasWritten = true;
                        directory.saveMetadataCheckpoint(
                                new MetadataCheckpoint(current.self().incarnation(), sequence));
                    } else {
                        changed();
                    }
                    finished(true);
                },
                failure -> {
                    isChanged = true;
                    failed(failure);
                });
    }

    private void failed(Throwable cause) {
        onFailure.accept(cause);
        dueNs = nowNs + RETRY_NS;
        finished(false);
    }

    private void finished(boolean mayContinue) {
        isInFlight = false;
        if (flushed == null) {
            return;
        }
        if (mayContinue && isChanged && registration != null) {
            send(registration);
        } else {
            flushed.complete(null);
        }
    }
}
