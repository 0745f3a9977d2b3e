package io.tidemark.wire;

import org.jetbrains.annotations.ApiStatus;

/** Keys of the settings in an {@link AdminCommand}. They never change their meaning. */
@ApiStatus.Internal
public final class AdminSettings {
    /** The total partition count. */
    public static final String PARTITIONS = "partitions";

    /** In a metadata reply, the factor that a topic grows to; absent once it has grown. */
    public static final String REPLICATION_FACTOR = "replication.factor";

    /**
     * In a metadata reply, the prefix of a key that lists offline partitions, as in {@code offline.0,2}. The value is
     * their reason.
     */
    public static final String OFFLINE_PREFIX = "offline.";

    public static final String MIN_ISR = "min.isr";
    /** REPLICATED or FSYNCED. */
    public static final String DURABILITY = "durability";
    /** SPREAD or SEQUENTIAL. */
    public static final String PLACEMENT = "placement";

    /** The message of a reply to {@link AdminOperation#DESCRIBE_DELETION} for a topic that was deleted. */
    public static final String DELETED = "deleted";

    /** The expected topic id. */
    public static final String TOPIC_ID = "topic.id";
    /** The new replication throttle in bytes per second, or empty to clear it. */
    public static final String THROTTLE_BYTES = "replication.throttle.bytes";
    /** If present, setting the throttle saves the previous one, and clearing it restores that. */
    public static final String TEMPORARY = "temporary";

    public static final String BROKER_ID = "broker.id";
    /** CHECK, START, RETIRE or CANCEL. A command without settings lists the drained brokers. */
    public static final String DRAIN_ACTION = "drain.action";

    /** The client for which a broker forwards the command, and whose rights apply. */
    public static final String PRINCIPAL = "forwarded.principal";

    /** Has no effect. A broker of 0.9 sends it when a Kafka client creates a topic by using it. */
    public static final String BY_USE = "by.use";

    /** Starts a counter's name in a DescribeBroker reply. The rest is a problem for the health check. */
    public static final String PROBLEM_PREFIX = "problem.";

    private AdminSettings() {}
}
