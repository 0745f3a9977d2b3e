package io.tidemark.client;

import java.util.List;

/**
 * A snapshot of a {@link Listener}.
 *
 * @param topic the topic that it reads
 * @param group its consumer group
 * @param state its state
 * @param partitions the partitions that it owns
 * @param failures what it currently fails at, with at most one record of each partition and of each delay.
 *     With {@link Listener.Builder#orderedByKey}, that is the oldest stuck record, and only its key waits. A further
 *     failure without an offset says that the whole partition does
 * @param handled the number of records whose handler has returned, and whose sends are stored
 * @param deadLetters the number of dead letters that it has stored
 */
public record ListenerStatus(
        String topic,
        String group,
        State state,
        List<Integer> partitions,
        List<Failure> failures,
        long handled,
        long deadLetters) {
    /** What a listener is doing. */
    public enum State {
        /** It waits for its first assignment, or for the end of a rebalance. */
        JOINING,
        /** It handles the records of its partitions, if it has any. Some may wait for a retry, and keys be stuck. */
        RUNNING,
        /** One of its failures {@linkplain Failure#stopsPartition stops a partition}. The others may continue. */
        STUCK,
        /** It has ended, because its client has failed or its embedded broker has stopped. */
        FAILED,
        /** It was closed or stopped, or has not been started. */
        CLOSED
    }

    /**
     * A record or a request that has failed.
     *
     * @param partition the partition, or -1 if the failure concerns no particular one
     * @param offset the offset of the record, or -1 if the failure concerns no record
     * @param attempts how often the record has failed
     * @param error the last error
     * @param isStuck false while a record has attempts left, or a failed request may still be a passing one
     * @param holdsOnlyKey whether only the later records of its key wait, and the partition's other keys continue
     */
    public record Failure(
            int partition, long offset, int attempts, Throwable error, boolean isStuck, boolean holdsOnlyKey) {
        /** Creates a failure that holds up a whole partition, or more. */
        public Failure(int partition, long offset, int attempts, Throwable error, boolean isStuck) {
            this(partition, offset, attempts, error, isStuck, false);
        }

        /** Returns whether this is stuck, and holds up at least one whole partition. */
        public boolean stopsPartition() {
            return isStuck && !holdsOnlyKey;
        }
    }

    /** Returns whether the listener is joining or running. */
    public boolean isHealthy() {
        return state == State.JOINING || state == State.RUNNING;
    }
}
