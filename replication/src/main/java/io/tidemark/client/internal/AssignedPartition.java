package io.tidemark.client.internal;

import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The state of a partition assigned to a consumer.
 *
 * <p>The consumer thread owns the position and generation. The client thread owns the members with "fetch" in their
 * name. The resolved start offset and the chunk count are shared.
 */
final class AssignedPartition {
    /** Placeholder for the log start offset until it is resolved. */
    static final long BEGINNING = -2;

    /** Placeholder for the high watermark until it is resolved. */
    static final long END = -1;

    /** The offset that the broker resolved for the seek of a given generation. */
    record Resolved(int generation, long offset) {}

    private final String topic;
    private final int partition;
    private final AtomicInteger chunks = new AtomicInteger();
    private volatile @Nullable Resolved resolved;

    // Consumer thread only.
    private int generation;
    private long position = BEGINNING;

    // Client thread only.
    private final LeaderRoute fetchRoute = LeaderRoute.forReads();
    private int fetchGeneration;
    private long fetchOffset = BEGINNING;
    private boolean fetchInFlight;
    private boolean fetchStopped;
    private long fetchAtNs;
    private @Nullable UUID fetchTopicId;
    private final FetchedEpochs fetchedEpochs = new FetchedEpochs();

    AssignedPartition(String topic, int partition) {
        this.topic = topic;
        this.partition = partition;
    }

    String topic() {
        return topic;
    }

    int partition() {
        return partition;
    }

    /** Counts the chunks fetched but not consumed. Thread-safe. */
    AtomicInteger chunks() {
        return chunks;
    }

    /** Returns the number of seeks. Data fetched for an earlier generation is discarded. */
    int generation() {
        return generation;
    }

    /** Returns the next offset to deliver; negative until resolved. */
    long position() {
        final Resolved known = resolved;
        if (position < 0 && known != null && known.generation == generation) {
            position = known.offset;
        }
        return position;
    }

    /** Moves the position past delivered records. */
    void advance(long next) {
        position = next;
    }

    /** Seeks to an offset, {@link #BEGINNING} or {@link #END}, and returns the new generation. */
    int seek(long offset) {
        position = offset;
        return ++generation;
    }

    /** Applies a {@link #seek} on the client thread. */
    void fetchFrom(int newGeneration, long offset) {
        fetchGeneration = newGeneration;
        fetchOffset = offset;
        fetchStopped = false;
        fetchTopicId = null;
        fetchedEpochs.clear();
    }

    /**
     * Returns whether a request is due. An offset lookup ignores {@code chunksMax}: it adds no chunk, and the consumer
     * may be waiting for it while stale chunks fill the queue.
     */
    boolean wantsFetch(long nowNs, int chunksMax) {
        return !fetchInFlight
                && !fetchStopped
                && (fetchOffset < 0 || chunks.get() < chunksMax)
                && (fetchAtNs == 0 || Deadlines.passed(nowNs, fetchAtNs));
    }

    /** Returns whether a retry backoff is in progress. Client thread only. */
    boolean isPausing(long nowNs) {
        return !fetchInFlight && !fetchStopped && fetchAtNs != 0 && !Deadlines.passed(nowNs, fetchAtNs);
    }

    /** Returns false if the topic was recreated. Client thread only. */
    boolean isSameTopic(UUID id) {
        if (fetchTopicId == null) {
            fetchTopicId = id;
        }
        return fetchTopicId.equals(id);
    }

    void fetchBegun() {
        fetchInFlight = true;
    }

    /** Ends the request in flight. Returns false if it predates the last seek. */
    boolean fetchEnded(int requestGeneration) {
        fetchInFlight = false;
        return requestGeneration == fetchGeneration;
    }

    void fetchLater(long atNs) {
        fetchAtNs = atNs;
    }

    /** Stops fetching until the next seek. */
    void fetchStop() {
        fetchStopped = true;
    }

    void fetchedTo(long next) {
        fetchOffset = next;
        fetchAtNs = 0;
    }

    /** Returns the leader epochs fetched since the last seek. */
    FetchedEpochs fetchedEpochs() {
        return fetchedEpochs;
    }

    /** Publishes a resolved start offset to the consumer thread. */
    void fetchResolved(long offset) {
        fetchedTo(offset);
        resolved = new Resolved(fetchGeneration, offset);
    }

    /** Returns the next offset to fetch; negative until resolved. */
    long fetchOffset() {
        return fetchOffset;
    }

    int fetchGeneration() {
        return fetchGeneration;
    }

    LeaderRoute fetchRoute() {
        return fetchRoute;
    }
}
