package io.tidemark.client;

/** The acknowledgement that a producer requires before a send is complete. */
public enum Acks {
    /**
     * Completes once the record is written to the network, without an offset. The first batch for a new leader waits
     * for its reply. The producer still retries, and {@link Producer#flush} waits until the leader has the records. A
     * record that fails after its send has completed is logged, and thrown by {@link Producer#close()}.
     */
    NONE(0),
    /**
     * Completes once the leader has appended the record. The record is lost, without an error, if the leader fails
     * before the next leader has fetched it. A planned leader change waits until the next leader has the record.
     *
     * <p>Planned changes are a clean stop, a preferred leader election, a reassignment and a drain. The leader rejects
     * new records meanwhile, and the producer sends them to the next leader. A Kafka producer with {@code acks=0} does
     * not retry, so it can lose those. After a whole cluster was stopped, a partition stays offline until a replica
     * with its last records has started.
     *
     * <p>A stopping broker cannot protect the records if no running follower catches up within half of
     * {@code close.timeout.ms}, or if it cannot write to the coordination store that a follower lacks them. It then
     * logs a warning that names the partitions.
     */
    LEADER(1),
    /** Completes once every in-sync replica has the record and the topic's min ISR is met. The default. */
    ALL(-1);

    private final byte code;

    Acks(int code) {
        this.code = (byte) code;
    }

    /**
     * Returns the value used in the wire protocol.
     *
     * @return 0, 1 or −1
     */
    public byte code() {
        return code;
    }
}
