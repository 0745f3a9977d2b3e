package io.tidemark.coordination;

/**
 * A member of an embedded ZooKeeper, which a broker or {@code tidemark coordination serve} runs.
 *
 * @param id the id of the broker that it belongs to
 * @param address the {@code host:port} of its client port
 * @param state its state, as far as the reporting process knows it
 */
public record EnsembleMember(int id, String address, State state) {
    /** What a member contributes to the quorum. */
    public enum State {
        /** Leads a quorum. */
        LEADER,
        /** Has the leader's data, and votes. */
        FOLLOWER,
        /** Runs, but is looking for a quorum or copying its data. */
        JOINING,
        /** Is stopped, silent, cut off or rejected. */
        DOWN,
        /** The reporting process has no current information, usually because there is no quorum. */
        UNKNOWN;

        /** Returns whether the member counts towards the quorum. */
        public boolean isVoting() {
            return this == LEADER || this == FOLLOWER;
        }

        /** Returns whether the member is known not to count towards the quorum. */
        public boolean isMissing() {
            return this == JOINING || this == DOWN;
        }
    }
}
