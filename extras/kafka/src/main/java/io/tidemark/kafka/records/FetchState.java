package io.tidemark.kafka.records;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.PartitionRequests;
import io.tidemark.kafka.call.PartitionRequests.Position;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.Schema;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state that a connection keeps between Fetch requests.
 *
 * <p>A watch is a native read without records, parked where a partition's reads end. It cannot be cancelled, so it
 * outlives its Fetch, and a partition has at most one. While it is parked, later Fetches need not read that partition.
 * A load is a native read without records that ends once they are in memory. It outlives its Fetch in the same way.
 */
final class FetchState implements ClientSession.State {
    /** A lane stops reading from a connection that has too many parked requests. */
    private static final int WATCHES_MAX =
            LaneLimits.READS_PER_REQUEST * (LaneLimits.PENDING_PER_CONNECTION_MAX - 1024);

    private static final int LOADS_MAX = 256;
    private static final int WATCH_MS = 10_000;
    private static final int EARLY_ENDS_MAX = 8;

    /** A partition's state at the time of a read. */
    record Offsets(int leaderEpoch, long logStart, long highWatermark, long lastStable, boolean readsCommitted) {
        /** Returns where the consumer's reads end. */
        long end() {
            return readsCommitted ? lastStable : highWatermark;
        }
    }

    private final PartitionRequests requests;
    private final ReadReplicas replicas;
    private final Map<PartitionId, Offsets> watches = new HashMap<>();
    private final Set<PartitionId> loading = new HashSet<>();
    private final Set<PartitionId> loaded = new LinkedHashSet<>();
    private final FetchSession fetchSession = new FetchSession();
    private @Nullable PendingFetch current;
    private @Nullable PartitionId firstSkipped;
    private int earlyEnds;
    private boolean wasDeferred;
    private boolean sentOnlyEmptyBatches;

    private FetchState(BrokerView broker, ClientSession session) {
        this.requests = new PartitionRequests(broker, session);
        this.replicas = new ReadReplicas(broker.nowNs());
    }

    static FetchState of(BrokerView broker, ClientSession session) {
        return session.state(FetchState.class, () -> new FetchState(broker, session));
    }

    FetchSession session() {
        return fetchSession;
    }

    ReadReplicas replicas() {
        return replicas;
    }

    PartitionRequests requests() {
        return requests;
    }

    /** Returns the first partition whose records did not fit into the previous reply. */
    @Nullable
    PartitionId firstSkipped() {
        return firstSkipped;
    }

    /** Returns whether to leave a Fetch unserved. Never two in a row, so that every consumer makes progress. */
    boolean defers(boolean isMemoryFull) {
        wasDeferred = isMemoryFull && !wasDeferred;
        return wasDeferred;
    }

    /**
     * Returns whether a Fetch may stop waiting for the request behind it. Without a limit, two idle consumers
     * on one connection would end each other's waits, thousands of times a second.
     */
    boolean tryEndEarly() {
        if (earlyEnds == EARLY_ENDS_MAX) {
            return false;
        }
        earlyEnds++;
        return true;
    }

    /** Notes that a Fetch has waited for its whole time with no request behind it, so the client does not spin. */
    void onWaitedAlone() {
        earlyEnds = 0;
    }

    void onStarted(PendingFetch fetch) {
        current = fetch;
    }

    /** Returns whether the previous reply had batches, but no record. */
    boolean sentOnlyEmptyBatches() {
        return sentOnlyEmptyBatches;
    }

    void onFinished(@Nullable PartitionId skipped, boolean hasOnlyEmptyBatches) {
        sentOnlyEmptyBatches = hasOnlyEmptyBatches;
        current = null;
        firstSkipped = skipped;
    }

    int watchCount() {
        return watches.size();
    }

    /** Returns null unless the partition has a watch. */
    @Nullable
    Offsets watched(PartitionId id) {
        Offsets watched = watches.get(id);
        return watched != null && watched.readsCommitted == requests.readsCommitted() ? watched : null;
    }

    /** Returns false if there are too many watches. An existing watch for an older state is about to end. */
    boolean watch(PartitionId id, Offsets offsets) {
        if (watches.size() >= WATCHES_MAX || watches.containsKey(id)) {
            return watched(id) != null;
        }
        watches.put(id, offsets);
        Position end = new Position(offsets.end(), offsets.leaderEpoch(), PartitionRequests.UNSET);
        requests.consume(id, end, Schema.NO_RECORDS, WATCH_MS, (reply, frame) -> {
            watches.remove(id);
            FetchSession.Cached woken = fetchSession.wake(id);
            if (current != null) {
                current.onWatchEnded(id, woken, offsets, reply.code() != ErrorCode.NONE.code());
            }
        });
        return true;
    }

    /** Starts a load unless the partition has one. Returns false if there are too many. */
    boolean load(PartitionId id, Position from, int maxBytes) {
        if (loading.size() >= LOADS_MAX) {
            return loading.contains(id);
        }
        if (loading.add(id)) {
            requests.consume(id, from, maxBytes, Schema.LOAD_ONLY, (reply, frame) -> {
                loading.remove(id);
                if (loaded.add(id) && loaded.size() > LOADS_MAX) {
                    loaded.remove(loaded.iterator().next());
                }
                if (current != null) {
                    current.onLoaded(id);
                }
            });
        }
        return true;
    }

    /** Returns whether a load has ended since the last call. The next read must then not be skipped again. */
    boolean takeLoaded(PartitionId id) {
        return loaded.remove(id);
    }

    @Override
    public void close() {
        fetchSession.close();
        if (current != null) {
            current.releaseReads();
            current = null;
        }
    }
}
