package io.tidemark.conductor.session;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.log.replica.MetadataCheckpoint;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.StoreRollback;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the coordination store was rolled back. After a change to the metadata of its replicas, the broker
 * increments a counter in the store and then saves it on disk, so a backup that lacks the change has a lower counter.
 * Epochs cannot replace the counter: other brokers raise them again on the restored store.
 *
 * <p>The counter lags behind the changes, and covers only the broker's own replicas. A running broker therefore also
 * looks for the latest partition state that it has seen.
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
    private final Supplier<List<StoredPartition>> seen;
    private final Events events;

    private @Nullable Registration registration;
    private @Nullable CompletableFuture<Void> flushed;
    /** The version of the last write; null if the key has to be read first. */
    private @Nullable Version version;

    private boolean hasWritten;
    private boolean isChanged;
    private boolean isInFlight;
    private long dueNs;
    private long nowNs;

    /** Receives what the detector finds. */
    public interface Events {
        /** Without evidence, another broker has begun the repair. */
        void repairNeeded(String clusterId, Optional<String> evidence);

        void attemptFailed(Throwable cause);
    }

    /** Creates a detector that is idle until the broker has registered. */
    public RollbackDetector(
            int brokerId,
            Coordination coordination,
            CoordinationCalls calls,
            BrokerDirectory directory,
            Supplier<List<StoredPartition>> seen,
            Events events) {
        this.key = MetadataKeys.brokerCheckpoint(brokerId);
        this.coordination = coordination;
        this.calls = calls;
        this.directory = directory;
        this.seen = seen;
        this.events = events;
    }

    /** Returns the error message if a counter is below a value that the store confirmed before it was read (R17). */
    static @Nullable String compare(Key key, Optional<Entry> found, long confirmed) {
        long stored = MetadataJson.numberOf(found);
        return stored < confirmed
                ? StoreRollback.message("key=" + key + ", stored=" + stored + ", expected=" + confirmed)
                : null;
    }

    /** Yields the evidence if the store lacks the latest partition state that this process has seen. */
    public CompletionStage<Optional<String>> findLostState() {
        StoredPartition latest = seen.get().stream()
                .max(Comparator.comparingLong(partition -> partition.version().modRevision()))
                .orElse(null);
        if (latest == null) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        Key stateKey = MetadataKeys.partitionState(latest.topic().name(), latest.id());
        String evidence = StoreRollback.message(
                "key=" + stateKey + ", missingPartitionEpoch=" + latest.state().partitionEpoch());
        return coordination
                .get(stateKey, ReadMode.LINEARIZABLE)
                .thenCompose(found -> found.isPresent()
                        ? CompletableFuture.completedStage(precedes(found.get(), latest.state()))
                        : coordination
                                .get(MetadataKeys.tombstone(latest.id().topicId()), ReadMode.LINEARIZABLE)
                                .thenApply(Optional::isEmpty))
                .thenApply(isLost -> isLost ? Optional.of(evidence) : Optional.empty());
    }

    /**
     * Returns whether the stored state cannot be the known one or follow it. A later leader epoch does not rule that
     * out. Suppose that the broker knows partition epoch 13 with the ISR {1, 2}, and that the backup has 12 with {1, 2,
     * 3}. An election on the restored store writes the next leader epoch, and 13 with {2, 3}. A true successor with
     * another ISR would have at least 14.
     */
    private static boolean precedes(Entry found, PartitionState known) {
        try {
            PartitionState stored = MetadataJson.decodePartition(found.key().path(), found.value());
            return known.isNewerThan(stored)
                    || (stored.partitionEpoch() <= known.partitionEpoch()
                            && !stored.isr().equals(known.isr()));
        } catch (MetadataFormatException corrupt) {
            // This is no evidence, and must stop only its own partition.
            return false;
        }
    }

    /** A repair removes the counter. */
    public void repairBegun() {
        hasWritten = false;
        version = null;
    }

    /** The broker has registered, or the metadata of one of its replicas has changed. */
    public void changed() {
        isChanged = true;
        dueNs = nowNs;
    }

    /** Checks at the next tick; called after an outage of the store, which every restore causes. */
    public void checkSoon() {
        version = null;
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
            calls.then(
                    findLostState().thenCombine(coordination.get(key, ReadMode.LINEARIZABLE), Map::entry),
                    found -> check(current, found.getValue(), found.getKey()),
                    this::failed);
        }
    }

    private void check(Registration current, Optional<Entry> found, Optional<String> lostState) {
        long confirmed = directory.metadataCheckpoint().sequence();
        String problem;
        try {
            // A rebuild removes the key, but only while no broker is registered.
            problem = found.isPresent() || hasWritten ? compare(key, found, confirmed) : null;
        } catch (MetadataFormatException corrupt) {
            // This is no evidence of a rollback, and the operator can repair the value.
            failed(corrupt);
            return;
        }
        Optional<String> evidence = Optional.ofNullable(problem).or(() -> lostState);
        if (evidence.isPresent()) {
            // A reply to an earlier registration may be older than a repair.
            if (current.equals(registration)) {
                events.repairNeeded(current.clusterId(), evidence);
            }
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
        events.attemptFailed(cause);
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
