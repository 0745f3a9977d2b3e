package io.tidemark.client;

/** The replica from which a consumer reads. Every replica delivers only committed records, in the same order. */
public enum ReadFrom {
    /** The partition's leader. */
    LEADER,

    /**
     * The embedded broker's own replica, or else one in {@link ConsumerConfig#clientRack()}, if it is in the ISR. The
     * consumer reads from the leader while there is no such replica, or while that replica cannot serve it.
     *
     * <p>A follower delivers a record one network trip later than the leader. If it fails or loses contact with the
     * leader, the consumer switches to the leader within about 2 s.
     */
    NEAREST
}
