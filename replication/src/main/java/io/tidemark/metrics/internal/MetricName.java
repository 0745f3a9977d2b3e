package io.tidemark.metrics.internal;

import static io.tidemark.metrics.Metric.Type.COUNTER;
import static io.tidemark.metrics.Metric.Type.GAUGE;
import static io.tidemark.metrics.Metric.Type.HISTOGRAM;

import io.tidemark.metrics.Metric;
import java.util.List;
import java.util.Locale;

/** Every metric. Its public name is the constant's in lower case with dots, so constants must not be renamed. */
public enum MetricName {
    BROKER_FAILED(GAUGE, "1 if the broker has failed permanently"),
    REPLICAS_BROKEN(GAUGE, "Replicas that are offline because their log failed"),
    DISK_LOW(GAUGE, "1 while appends are rejected because the disk is full up to its reserve"),
    DISK_NEARLY_FULL(GAUGE, "1 while the disk is full, or has little room left for appends"),
    PARTITIONS_FAILED(COUNTER, "Times that a log failure took a replica offline"),
    LANE_STALLS(COUNTER, "Times that a lane or its disk stalled beyond the session TTL"),
    CONDUCTOR_STALLS(
            COUNTER,
            "Times that the conductor (the coordination thread) stalled, or the application stopped calling invoke()"),
    CONDUCTOR_DROPPED(COUNTER, "Internal requests dropped because the conductor's queue was full"),

    RECORDS_APPENDED(COUNTER, "Records appended as leader or follower"),
    RECORDS_APPENDED_LOCAL(COUNTER, "Records appended by embedded clients, without a socket"),
    BATCHES_APPENDED(COUNTER, "Batches appended as leader or follower"),
    ACKS_SENT(COUNTER, "Produce requests acknowledged"),
    PRODUCER_PAUSES(COUNTER, "Times that a producer's connection was paused so that a follower could catch up"),
    REQUESTS_DENIED(COUNTER, "Requests denied by access control"),
    REQUESTS_REFUSED(COUNTER, "Requests rejected by back pressure"),
    FETCH_REPLIES(COUNTER, "Replies to followers"),
    ISR_SHRINKS(COUNTER, "ISR changes that removed members, except by a reassignment. The leader counts them"),
    ISR_GROWS(COUNTER, "ISR changes that added members. The leader counts them"),
    LEADER_EPOCHS(COUNTER, "Epochs started as a partition leader"),
    CONTROLLER_TERMS(COUNTER, "Times that this broker became the controller"),
    BROKER_SUSPICIONS(COUNTER, "Times that this broker began to suspect a silent broker"),
    DATA_BYTES_MAX(GAUGE, "The size limit of all logs, or -1"),
    RETENTION_MS(GAUGE, "The broker's default retention by age that is in effect, or -1"),
    RETENTION_BYTES(GAUGE, "The broker's default retention by size, or -1"),
    LOG_TRUNCATIONS(COUNTER, "Log truncations"),
    LOG_BYTES_SCRUBBED(COUNTER, "Bytes of segments verified"),
    COPY_OFFSETS(COUNTER, "Offsets copied by the replicas that are being added to this broker, sampled every second"),
    THROTTLE_WAIT_MS(GAUGE, "Time until the replication throttle allows more records, sampled every second"),
    LOG_CORRUPTIONS(COUNTER, "Times that a log was found corrupt, at most once each time it is opened"),
    CERTIFICATE_EXPIRY_SECONDS(
            GAUGE,
            "Time until the broker's certificate chain expires; negative while it is invalid, absent without TLS"),
    COORDINATION_CONNECTED(GAUGE, "1 while the broker has a coordination session whose reads and watches work"),
    COORDINATION_READS(COUNTER, "Reads from the coordination service"),
    COORDINATION_WRITES(COUNTER, "Transactions sent to the coordination service"),
    COORDINATION_WATCHES(COUNTER, "Watches opened on the coordination service"),

    RECORDS_IN(COUNTER, "Records appended for producers, without duplicates"),
    BYTES_IN(COUNTER, "Bytes appended for producers"),
    RECORDS_OUT(COUNTER, "Records sent to consumers"),
    BYTES_OUT(COUNTER, "Bytes sent to consumers"),
    TOPIC_RECORDS_IN(COUNTER, "Records appended to the topic for producers", "topic"),
    TOPIC_BYTES_IN(COUNTER, "Bytes appended to the topic for producers", "topic"),
    TOPIC_RECORDS_OUT(COUNTER, "Records of the topic sent to consumers", "topic"),
    TOPIC_BYTES_OUT(COUNTER, "Bytes of the topic sent to consumers", "topic"),
    REPLICATION_BYTES_IN(COUNTER, "Bytes appended as a follower"),
    REPLICATION_BYTES_OUT(COUNTER, "Bytes sent to followers"),
    PRODUCE_ERRORS(COUNTER, "Produce requests that got an error, even if a retry succeeded"),
    COMMIT_LATENCY_SECONDS(HISTOGRAM, "Time from reading a batch with acks ALL to acknowledging it"),
    FSYNC_LATENCY_SECONDS(HISTOGRAM, "Duration of the fsyncs that commits of fsynced topics wait for"),

    BROKER_RUNNING(GAUGE, "1 while the broker is registered and serves requests"),
    BROKER_SERVING(GAUGE, "1 while the broker serves requests, also during a coordination outage"),
    BROKER_RELEASE(GAUGE, "Always 1; the label is the release of this broker", "version"),
    BROKERS_REGISTERED(GAUGE, "Registered brokers in the cluster"),
    BROKERS_BY_RELEASE(GAUGE, "Brokers in the cluster that run the release", "version"),
    CONTROLLER_ACTIVE(GAUGE, "1 if this broker is the controller"),
    CONTROLLER_EPOCH(GAUGE, "The highest controller epoch that this broker knows"),
    REPLICAS_INCONSISTENT(GAUGE, "Replicas that have stopped because an invariant was violated"),
    REPLICAS_HOSTED(GAUGE, "Replicas on this broker"),
    PARTITIONS_LED(GAUGE, "Partitions that this broker leads"),
    PARTITIONS_UNDER_REPLICATED(
            GAUGE, "Partitions that this broker leads and whose ISR is smaller than their replication factor"),
    PARTITIONS_UNDER_MIN_ISR(
            GAUGE, "Partitions that this broker leads and that reject acks ALL because their ISR is too small"),
    PARTITIONS_OFFLINE(GAUGE, "Partitions in the whole cluster without a registered leader"),
    PARTITION_HIGH_WATERMARK(GAUGE, "The end of the committed records, on the leader", "topic", "partition"),
    PARTITION_LOG_END_OFFSET(GAUGE, "The end of the leader's log", "topic", "partition"),
    REPLICA_LAG_RECORDS(
            GAUGE, "The leader's log end minus the follower's last fetch offset", "topic", "partition", "replica"),
    REPLICA_LAG_MAX_RECORDS(GAUGE, "The largest lag of a follower of this broker"),

    ENSEMBLE_MEMBERS(GAUGE, "Members of the embedded ZooKeeper; 0 with any other service"),
    ENSEMBLE_MEMBER_VOTING(GAUGE, "1 while the member counts towards the quorum; absent if unknown", "member"),
    ENSEMBLE_MEMBER_LEADER(GAUGE, "1 while the member leads the ensemble; absent if unknown", "member"),

    GROUPS_REMOVED(COUNTER, "Idle groups whose offsets were removed, by retention or to make room"),
    GROUPS_UNSAMPLED(GAUGE, "Groups that have no series, because the sample of groups has reached its memory limit"),
    GROUP_MEMBERS(GAUGE, "Members of the group", "group"),
    GROUP_COMMITTED_OFFSET(GAUGE, "The group's committed offset", "group", "topic", "partition"),
    GROUP_LAG_RECORDS(GAUGE, "Offsets from the group's position to the last record", "group", "topic", "partition"),
    TRANSACTION_AGE_MAX_SECONDS(
            GAUGE, "The age of the oldest open transaction in the partitions that the broker leads"),

    CONNECTIONS_OPEN(GAUGE, "Accepted connections of clients, embedded clients and other brokers"),
    RING_USED_SLOTS(GAUGE, "Events from other threads that wait in the lane's input queue", "lane"),
    RING_CAPACITY_SLOTS(GAUGE, "The size of the lane's input queue. Embedded clients may fill half of it", "lane"),
    DISK_FREE_BYTES(GAUGE, "Usable space on the data directory's file system"),
    DISK_CAPACITY_BYTES(GAUGE, "The size of the data directory's file system"),
    TOPIC_SIZE_BYTES(GAUGE, "The size of the topic's replicas on this broker", "topic"),
    MEMORY_USED_BYTES(GAUGE, "The estimated use of a part of memory.bytes", "budget"),
    MEMORY_LIMIT_BYTES(GAUGE, "The size of the budget", "budget"),
    MEMORY_REJECTIONS(
            COUNTER,
            "Times that the broker rejected, delayed or evicted something because the budget was full",
            "budget"),

    PRODUCER_RECORDS_SENT(COUNTER, "Records acknowledged, or written with acks NONE"),
    PRODUCER_BATCHES_SENT(COUNTER, "Batches acknowledged, or written with acks NONE"),
    PRODUCER_BYTES_SENT(COUNTER, "Bytes of the sent batches, without retries"),
    PRODUCER_ERRORS(COUNTER, "Records whose send failed, or that got no buffer memory in time"),
    PRODUCER_RETRIES(COUNTER, "Times that a batch was sent again"),
    PRODUCER_LATENCY_SECONDS(
            HISTOGRAM, "Time from a batch's first record to its success, including linger and retries"),
    PRODUCER_BUFFER_USED_BYTES(GAUGE, "Buffer memory held by incomplete batches, except conditional appends"),
    PRODUCER_BUFFER_CAPACITY_BYTES(GAUGE, "The buffer memory limit of the open producers"),
    CONSUMER_RECORDS_CONSUMED(COUNTER, "Records delivered by polls"),
    CONSUMER_BYTES_FETCHED(COUNTER, "Bytes received from brokers"),
    CONSUMER_ERRORS(COUNTER, "Failures that stopped a partition or reset its position"),
    CONSUMER_RETRIES(COUNTER, "Fetches that failed and are repeated"),
    CONSUMER_FETCH_LATENCY_SECONDS(HISTOGRAM, "Duration of fetches that returned records, including the wait for them"),
    CONSUMER_BUFFER_USED_BYTES(GAUGE, "Bytes of fetch replies that are not completely consumed"),
    CONSUMER_PREFETCH_USED_BYTES(GAUGE, "Memory that fetched replies hold, or that is reserved for fetches in flight"),
    CONSUMER_PREFETCH_LIMIT_BYTES(GAUGE, "The limit on the memory for fetches, for all consumers of the client"),
    CONSUMER_PREFETCH_DISCARDS(
            COUNTER, "Replies that were discarded or evicted for lack of memory, to be fetched again"),
    CONSUMER_LAG_RECORDS(
            GAUGE, "The high watermark in the last reply minus the position", "group", "topic", "partition"),
    LISTENER_RECORDS_HANDLED(COUNTER, "Records whose handler has returned", "group", "topic"),
    LISTENER_FAILURES(COUNTER, "Failed attempts to handle a record or to store its dead letter", "group", "topic"),
    LISTENER_RECORDS_DELAYED(COUNTER, "Delays that failed records have begun before a retry", "group", "topic"),
    LISTENER_RECORDS_WAITING(GAUGE, "Records that wait for such a retry by this member", "group", "topic"),
    LISTENER_RECORDS_LOST(
            COUNTER,
            "Offsets that were read, and then lost in a power failure or an unclean election. Also one for each key"
                    + " whose waiting records were deleted",
            "group",
            "topic"),
    LISTENER_RECORDS_REREAD(
            COUNTER, "Records read again for keys that had fallen behind, with `orderedByKey`", "group", "topic"),
    LISTENER_KEYS_OPEN(GAUGE, "Keys that are being handled or wait for it, with `orderedByKey`", "group", "topic"),
    LISTENER_KEYS_FAILING(GAUGE, "Those of the open keys whose record has failed", "group", "topic"),
    LISTENER_DEAD_LETTERS(COUNTER, "Dead letters stored", "group", "topic"),
    LISTENER_BUFFER_USED_BYTES(GAUGE, "Memory of the records that wait for their handler", "group", "topic"),
    LISTENER_STUCK(
            GAUGE,
            "1 if a whole partition is stuck, or the listener cannot read or commit, or has failed",
            "group",
            "topic"),
    LISTENER_STUCK_OFFSET(
            GAUGE,
            "The offset of a record at which a partition, or its oldest stuck key, waits",
            "group",
            "topic",
            "partition");

    private final String key = name().toLowerCase(Locale.ROOT).replace('_', '.');
    private final Metric.Type type;
    private final String help;

    @SuppressWarnings("ImmutableEnumChecker")
    private final List<String> labels;

    MetricName(Metric.Type type, String help, String... labels) {
        this.type = type;
        this.help = help;
        this.labels = List.of(labels);
    }

    public String key() {
        return key;
    }

    public Metric.Type type() {
        return type;
    }

    public String help() {
        return help;
    }

    public List<String> labels() {
        return labels;
    }
}
