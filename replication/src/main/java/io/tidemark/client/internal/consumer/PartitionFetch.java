package io.tidemark.client.internal.consumer;

import io.tidemark.client.internal.agent.FollowerRoute;
import io.tidemark.client.internal.agent.LeaderRoute;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.transport.ReceivedBatches;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Where and when the {@link Fetcher} reads an {@link AssignedPartition}. Client thread only, except where noted. */
final class PartitionFetch {
    /** A seek abandons the request in flight, which cannot be cancelled. This bounds how many can pile up. */
    private static final int REQUESTS_MAX = 256;

    /** The offset that the broker resolved for the seek of a given generation. */
    record Resolved(
            int generation,
            long offset,
            int epoch,
            @Nullable UUID topicId) {}

    /** Counts the chunks fetched but not consumed. Thread-safe. */
    final AtomicInteger chunks = new AtomicInteger();

    // Other threads read these two.
    final AtomicLong highWatermark = new AtomicLong(-1);
    volatile @Nullable Resolved resolved;

    final LeaderRoute route = LeaderRoute.forReads();
    final FetchedEpochs epochs = new FetchedEpochs();
    final TombstoneCheck tombstones = new TombstoneCheck();
    final ReceivedBatches batches = new ReceivedBatches(false);
    final QuietPartitions.Entry quiet = new QuietPartitions.Entry();

    /** Whether the next read is expected to return records at once. Assumed until the leader has replied. */
    boolean hasBacklog = true;

    /** Whether the last reply was discarded because it came after its reservation had expired. */
    boolean isSlow;

    /** The size of the last reply if that exceeded the requested size, as one large batch does; else 0. */
    int batchBytes;

    private @Nullable FollowerRoute follower;
    private @Nullable UUID topicId;
    private int generation;
    private long offset;

    private int requests;
    private boolean inFlight;
    private boolean stopped;
    private boolean topicGone;
    private boolean denied;
    private long dueAtNs;
    private boolean waiting;
    private long waitingSinceNs;

    PartitionFetch(long offset) {
        this.offset = offset;
    }

    /** Sets the high watermark of the replica that is read, or -1 if it is unknown. */
    void highWatermark(long to) {
        highWatermark.setRelease(to);
    }

    /** Applies a seek. {@code before} is what the consumer has seen before the offset. */
    void restart(int newGeneration, long to, List<SeenEpochs.Range> before) {
        generation = newGeneration;
        offset = to;
        stopped = false;
        inFlight = false;
        topicGone = false;
        hasBacklog = true;
        highWatermark(-1);
        epochs.restart(before, offset);
    }

    /** Sets the topic to which the fetch offset belongs; null accepts the current one. */
    void topicId(@Nullable UUID id) {
        topicId = id;
    }

    /**
     * Returns whether a request is due. An offset lookup ignores {@code chunksMax}: it adds no chunk, and the consumer
     * may be waiting for it while stale chunks fill the queue.
     */
    boolean isDue(long nowNs, int chunksMax) {
        return !inFlight
                && !stopped
                && requests < REQUESTS_MAX
                && (offset < 0 || chunks.get() < chunksMax)
                && (dueAtNs == 0 || Deadlines.passed(nowNs, dueAtNs));
    }

    /** Returns whether the partition holds no memory, and only a reply or a seek can give it work. */
    boolean isOnlyWaiting() {
        return inFlight && !hasBacklog && chunks.get() == 0;
    }

    /** Stops timing the wait for a reply, because the consumer itself holds the read back. */
    void postpone() {
        waiting = false;
    }

    /** Returns whether a retry backoff is in progress. */
    boolean isBackingOff(long nowNs) {
        return !inFlight && !stopped && dueAtNs != 0 && !Deadlines.passed(nowNs, dueAtNs);
    }

    /** Returns false if the topic was recreated. */
    boolean isSameTopic(UUID id) {
        if (topicId == null) {
            topicId = id;
        }
        return topicId.equals(id);
    }

    @Nullable
    UUID topicId() {
        return topicId;
    }

    boolean wantsCommittedOffset() {
        return offset == AssignedPartition.COMMITTED && !stopped && !denied;
    }

    /** Starts timing the wait for a successful reply, unless that is being timed already. */
    void onDue(long nowNs) {
        denied = false;
        if (!waiting) {
            waiting = true;
            waitingSinceNs = nowNs;
        }
    }

    /** Returns how long a successful reply has been overdue, given how long a broker may hold a request. */
    long stalledNs(long nowNs, long maxWaitNs) {
        return waiting ? nowNs - waitingSinceNs - (inFlight ? maxWaitNs + quiet.extraWaitNs : 0) : 0;
    }

    boolean isTopicGone() {
        return topicGone;
    }

    /** Stops or resumes fetching as the topic disappears or reappears. */
    void topicGone(boolean gone) {
        topicGone = gone;
        stopped = gone;
    }

    void onBegun() {
        requests++;
        inFlight = true;
    }

    /** Ends the request in flight. Returns false if it predates the last seek. */
    boolean onEnded(int requestGeneration) {
        requests--;
        if (requestGeneration != generation) {
            return false;
        }
        inFlight = false;
        return true;
    }

    /** Suspends all requests for the partition, including those for its committed offset. */
    void denyUntil(long timeNs) {
        denied = true;
        waiting = false;
        dueAtNs = timeNs;
    }

    void retryAt(long timeNs) {
        dueAtNs = timeNs;
    }

    /** Stops fetching until the next seek. */
    void stop() {
        highWatermark(-1);
        stopped = true;
        waiting = false;
    }

    void advance(long next) {
        offset = next;
        waiting = false;
        dueAtNs = 0;
    }

    /** Resolves a placeholder. {@code epoch} is the leader epoch of the record before the offset, or -1. */
    void startAt(long to, int epoch) {
        if (to > 0) {
            epochs.add(epoch, to - 1);
        }
        epochs.lacksLast(epoch < 0 && to > 0);
        resolve(to);
    }

    /** Starts where no record can be read yet. A search has looked for {@code epoch}, and no further one follows. */
    void startAtEnd(long to, int epoch) {
        epochs.clear();
        startAt(to, epoch);
        epochs.lacksLast(false);
        hasBacklog = false;
    }

    /** Publishes a resolved start offset to the consumer thread. */
    void resolve(long to) {
        advance(to);
        resolved = new Resolved(generation, to, epochs.last(), topicId);
    }

    /** Returns the next offset to fetch; negative until resolved. */
    long offset() {
        return offset;
    }

    int generation() {
        return generation;
    }

    FollowerRoute follower(@Nullable String rack) {
        if (follower == null) {
            follower = new FollowerRoute(rack);
        }
        return follower;
    }
}
