package io.tidemark.client;

import io.tidemark.coordination.EnsembleMember;
import io.tidemark.log.TopicPartition;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Manages topics, consumer groups, reassignments and leader elections, and describes the cluster.
 *
 * <pre>{@code
 * try (Client client = Client.connect("localhost:9092")) {
 *     Admin admin = client.admin();
 *     admin.createTopic(NewTopic.builder("orders").partitions(6).replicationFactor(3).build());
 *     for (PartitionDescription partition : admin.describeTopic("orders").partitions()) {
 *         System.out.println("leader " + partition.leader() + ", ISR " + partition.isr());
 *     }
 * }
 * }</pre>
 *
 * <p>Thread-safe. Each call blocks for at most the request timeout, except those that take {@link MoveOptions}.
 * After a failure, {@link TidemarkException#outcomeUnknown()} indicates whether the change may have been made.
 */
public interface Admin {
    /**
     * Creates a topic with the cluster's default min ISR.
     *
     * @param name the topic name
     * @param partitions 1 or more
     * @param replicationFactor 1 or more; creation waits for that many brokers, within the request timeout
     * @throws TidemarkException if the topic exists or the request is rejected
     */
    void createTopic(String name, int partitions, int replicationFactor);

    /**
     * Creates a topic.
     *
     * @param name the topic name
     * @param partitions 1 or more
     * @param replicationFactor 1 or more; creation waits for that many brokers, within the request timeout
     * @param minIsr the in-sync replicas required for {@link Acks#ALL}, 1 to {@code replicationFactor}
     * @throws TidemarkException if the topic exists or the request is rejected
     */
    void createTopic(String name, int partitions, int replicationFactor, int minIsr);

    /**
     * Creates a topic and waits until every broker with a replica has acknowledged it.
     *
     * @param topic the topic to create
     * @return true if it was created; false if it exists and {@link NewTopic#ifNotExists} is set
     * @throws TidemarkException if the topic exists or the request is rejected; with the retriable reason
     *     {@code TOO_FEW_BROKERS} if the brokers that it needs did not start in time; with reason
     *     {@code REPLICAS_NOT_READY} if the topic was created but the brokers named in the message did not reply in
     *     time
     */
    boolean createTopic(NewTopic topic);

    /**
     * Increases a topic's partition count. Existing records do not move. Keys are hashed over the new count, so later
     * records of a key may go to a different partition. The request is therefore rejected for a compacted topic that
     * has records, and for any other topic while a group has unread records in it. Pause the producers meanwhile,
     * because records that arrive during the call are not checked.
     *
     * @param topic the topic name
     * @param total the new partition count, greater than the current one and at most 10,000
     * @throws UnknownTopicException if the topic does not exist
     * @throws TidemarkException if the request is rejected; with reason {@code REPLICAS_NOT_READY} if the partitions
     *     were added but the brokers named in the message did not reply in time
     */
    void addPartitions(String topic, int total);

    /**
     * Like {@link #addPartitions(String, int)}, with an explicit replica assignment.
     *
     * @param topic the topic name
     * @param total the new partition count
     * @param assignment the broker ids for each new partition, preferred leader first
     * @throws UnknownTopicException if the topic does not exist
     * @throws TidemarkException if the request is rejected
     */
    void addPartitions(String topic, int total, List<List<Integer>> assignment);

    /**
     * Like {@link #addPartitions(String, int, List)}, but also while a group has unread records. The group may then get
     * a key's new records before its older ones. A compacted topic that has records is still rejected.
     *
     * @param topic the topic name
     * @param total the new partition count
     * @param assignment the broker ids for each new partition, or an empty list to let the controller choose
     * @throws UnknownTopicException if the topic does not exist
     * @throws TidemarkException if the request is rejected
     */
    void addPartitionsAllowingReordering(String topic, int total, List<List<Integer>> assignment);

    /**
     * Changes a topic's configuration without a restart. The keys are {@code min.isr} (1 to the replication factor),
     * {@code durability}, {@code retention.ms} and {@code retention.bytes} (-1 for no limit), {@code
     * retention.consumed.ms} (the age at which records go that every group has committed), {@code
     * unclean.leader.election.enable} (true or false), {@code recovery.quorum} ({@code all} or {@code majority}),
     * {@code cleanup.policy} ({@code delete}, {@code compact},
     * {@code compact,delete} or {@code none}), {@code delete.retention.ms}, {@code min.cleanable.dirty.ratio}, {@code
     * min.compaction.lag.ms}, {@code max.compaction.lag.ms}, {@code segment.bytes} and {@code segment.ms}.
     *
     * @param topic the topic name
     * @param changes new values by key; an empty value restores the broker default, and other keys are unchanged
     * @throws UnknownTopicException if the topic does not exist
     * @throws TidemarkException if the request is rejected or would change nothing
     */
    void alterTopic(String topic, Map<String, String> changes);

    /**
     * Permanently deletes a topic and its records. The name can be reused once this method returns. Offline brokers
     * delete their replicas when they rejoin.
     *
     * @param name the topic name
     * @throws UnknownTopicException if the topic does not exist
     * @throws TidemarkException if the request is rejected, for example because deletion is disabled; with reason
     *     {@code REPLICAS_NOT_READY} if the topic was deleted but the registered brokers named in the message did not
     *     reply in time
     */
    void deleteTopic(String name);

    /**
     * Like {@link #deleteTopic(String)}, but only if the topic has the given id.
     *
     * @param name the topic name
     * @param topicId the expected {@link TopicDescription#topicId()}
     * @throws UnknownTopicException if no topic has this name and id
     * @throws TidemarkException if the request is rejected
     */
    void deleteTopic(String name, UUID topicId);

    /**
     * Plans how to spread the replicas and preferred leaders of topics evenly over the given brokers and their racks,
     * with the fewest copies. If the list only leaves out brokers, only their replicas move. Does not change the
     * cluster.
     *
     * @param topics the topic names
     * @param brokers the ids of the target brokers, which must be live
     * @return a move for each partition that needs other replicas or another preferred leader
     * @throws UnknownTopicException if a topic does not exist
     * @throws IllegalArgumentException if a broker is unknown, or a topic has more replicas than there are brokers
     */
    List<PartitionMove> planReassignment(List<String> topics, List<Integer> brokers);

    /**
     * Spreads the replicas and leaders of all topics evenly over the brokers that are not drained, with as many racks
     * per partition as possible and the fewest copies. Blocks until they have moved. Repeat it after a failure.
     *
     * @return the moves that were made or, in a dry run, planned
     * @throws IllegalArgumentException if a broker with replicas is down, or there are too few brokers
     * @throws TidemarkException after the options' timeout, or if no move could proceed for 30 seconds
     */
    MoveProgress rebalance(MoveOptions options);

    /**
     * Moves all replicas off brokers, including those of internal topics, and retires the brokers. Blocks until then.
     * From the start they get no new replicas, until {@link #cancelDrain} or, once retired, until they start with an
     * empty data directory. Repeat it after a failure. Logs a warning if one of them is among the {@link
     * #ensembleMembers}, which a drain does not change.
     *
     * @param brokers the broker ids; the brokers may be down
     * @return the moves that were made or, in a dry run, planned
     * @throws IllegalArgumentException if too few brokers would remain for a topic
     * @throws TidemarkException if a broker is unknown, the drain is cancelled, or as for {@link #rebalance}
     */
    MoveProgress drainBrokers(List<Integer> brokers, MoveOptions options);

    /**
     * Puts a draining or retired broker back in service, and cancels the reassignments that are removing a draining
     * one. Replicas that have moved stay where they are.
     *
     * @throws TidemarkException if the broker is unknown
     */
    void cancelDrain(int broker);

    /** Returns the brokers that are being drained, and the retired ones that are still running, sorted by id. */
    Map<Integer, DrainState> drainedBrokers();

    /**
     * Adds or removes replicas until each partition of a topic has {@code factor}. Blocks until then. Repeat it after a
     * failure.
     *
     * @return the moves that were made or, in a dry run, planned
     * @throws UnknownTopicException if the topic does not exist
     * @throws IllegalArgumentException if there are too few brokers, or the factor would fall below min ISR
     * @throws TidemarkException as for {@link #rebalance}
     */
    MoveProgress setReplicationFactor(String topic, int factor, MoveOptions options);

    /**
     * Starts reassignments, or replaces the targets of those in progress. Returns once they are stored in the partition
     * states; poll {@link PartitionDescription#isReassigning} for completion. Each partition succeeds or fails
     * independently.
     *
     * @param moves 1 to 10,000 moves
     * @return the outcomes, sorted by topic and partition
     * @throws TidemarkException if the whole request is rejected
     */
    List<PartitionOutcome> reassign(List<PartitionMove> moves);

    /**
     * Cancels reassignments in progress and restores the original replicas.
     *
     * @param topics the topic names; empty for all topics
     * @return an outcome for each partition that was being reassigned or was not found
     */
    List<PartitionOutcome> cancelReassignments(List<String> topics);

    /**
     * Limits the rate at which each broker sends records to the replicas that a reassignment is adding. Other
     * followers are never slowed. The limit overrides {@code replication.throttle.bytes}, survives restarts and
     * stays until it is cleared. Replicas cannot catch up unless it exceeds the rate at which their partitions grow.
     *
     * @param bytesPerSecond 1 or more; {@link Long#MAX_VALUE} for no limit
     */
    void setReplicationThrottle(long bytesPerSecond);

    /** Removes the limit of {@link #setReplicationThrottle}, so that each broker's own setting applies again. */
    void clearReplicationThrottle();

    /** Returns the limit of {@link #setReplicationThrottle} in bytes per second, or empty if none is set. */
    OptionalLong replicationThrottle();

    /**
     * Moves leadership to each partition's preferred leader, the first assigned replica, if it is live and in sync.
     * A leader stays if it has older records that the preferred one has deleted for its own size limit or default
     * retention. The outcome is then {@code NO_CHANGE}, and its message says so.
     *
     * @param topics the topic names; empty for all topics
     * @return an outcome for each partition; if {@code topics} is empty, only for those that had another leader
     */
    List<PartitionOutcome> electPreferred(List<String> topics);

    /**
     * Elects a live replica for each partition that has neither a leader nor a replica with all committed records.
     * Committed records that the new leader lacks are lost.
     *
     * @param topic the topic name
     * @return an outcome for each partition
     */
    List<PartitionOutcome> electUnclean(String topic);

    /** Returns the names of all topics, sorted. */
    List<String> listTopics();

    /**
     * Describes a topic from one broker's current metadata.
     *
     * @param name the topic name
     * @return the description
     * @throws UnknownTopicException if the topic does not exist
     */
    TopicDescription describeTopic(String name);

    /** Returns all topics in one broker's current metadata, sorted by name. */
    List<TopicDescription> describeTopics();

    /**
     * Describes the topics that {@link #listTopics()} and {@link #describeTopics()} leave out.
     *
     * @return the topic that stores consumer groups, or nothing if groups were never used
     */
    List<TopicDescription> describeInternalTopics();

    /** Returns the live brokers and the controller, from one broker's current metadata. */
    ClusterDescription describeCluster();

    /**
     * Returns the offsets, sizes and retention of topics, and the times of their latest records.
     *
     * <p>A figure is unknown, and nothing fails, if its broker is down or does not reply within three seconds. With
     * access rules, sizes and default retention need the right to describe the cluster.
     *
     * @param topics the topic names; empty for those of {@link #listTopics()}
     * @throws UnknownTopicException if a named topic does not exist
     */
    List<TopicUsage> topicUsage(List<String> topics);

    /**
     * Returns the disk space of the live brokers, and an entry for each broker that is down and has replicas, sorted by
     * id. Figures can be unknown as for {@link #topicUsage}.
     */
    List<BrokerUsage> brokerUsage();

    /**
     * Fetches a broker's counters.
     *
     * @param brokerId the broker id
     * @return the counters, sorted by name
     * @throws TidemarkException if the broker is unknown or does not reply
     */
    Map<String, Long> brokerCounters(int brokerId);

    /**
     * Asks a broker for the release that it runs.
     *
     * @param brokerId the broker id
     * @return a number such as {@code 0.9.0} or {@code 0.9.0-dev}, or {@code unknown} if the broker does not know it;
     *     never empty
     * @throws TidemarkException if the broker is unknown or does not reply
     */
    Optional<String> brokerRelease(int brokerId);

    /**
     * Asks a broker for the members of the embedded ZooKeeper. The broker need not run one of them.
     *
     * @param brokerId the broker id
     * @return the members and their states; empty with any other coordination service
     * @throws TidemarkException if the broker is unknown or does not reply
     */
    List<EnsembleMember> ensembleMembers(int brokerId);

    /**
     * Permanently deletes a partition's records below an offset, and waits until all in-sync replicas have done so.
     * Other replicas follow when they catch up. Disk space is freed in whole segments.
     *
     * <p>Below min ISR, the leader still deletes the records, which frees a full disk. The call then fails with {@code
     * NOT_ENOUGH_REPLICAS}, because the records return if a replica that has missed the deletion becomes the leader.
     * Repeat it when the ISR has recovered. A call that finds nothing to delete succeeds, also below min ISR. An
     * unclean election can bring deleted records back too.
     *
     * <p>The call is rejected for internal topics, and for topics whose {@code cleanup.policy} is {@code compact}
     * without {@code delete}.
     *
     * @param beforeOffset the new log start offset, or -1 for the current end offset
     * @return the log start offset, which is higher than requested if those records were already deleted
     * @throws TidemarkException with the reason {@code OFFSET_OUT_OF_RANGE} if the offset is above the end offset
     */
    long deleteRecords(String topic, int partition, long beforeOffset);

    /** Returns the ids of all consumer groups, sorted. */
    List<String> listConsumerGroups();

    /** Returns the lag of all consumer groups. Figures can be unknown as for {@link #topicUsage}. */
    ConsumerGroupLags consumerGroupLags();

    /**
     * Returns a group's state, members and committed offsets.
     *
     * @throws TidemarkException with the reason {@code GROUP_ID_NOT_FOUND} if the group does not exist
     */
    ConsumerGroupDescription describeConsumerGroup(String groupId);

    /** Returns a group's committed offsets for existing topics. An unknown group has none. */
    Map<TopicPartition, OffsetAndMetadata> listConsumerGroupOffsets(String groupId);

    /**
     * Sets committed offsets, and creates the group if necessary. The offsets are not checked against the logs.
     *
     * @throws UnknownTopicException if a partition does not exist
     * @throws TidemarkException with the reason {@code NON_EMPTY_GROUP} if the group has members
     */
    void alterConsumerGroupOffsets(String groupId, Map<TopicPartition, OffsetAndMetadata> offsets);

    /**
     * Deletes a group's committed offsets for some partitions. The group may have members that read other topics.
     *
     * @throws UnknownTopicException if a partition does not exist
     * @throws TidemarkException with the reason {@code GROUP_ID_NOT_FOUND}, or with {@code NON_EMPTY_GROUP} if a member
     *     reads one of the topics or is not a consumer; no offset is deleted then
     */
    void deleteConsumerGroupOffsets(String groupId, Collection<TopicPartition> partitions);

    /**
     * Deletes a group and its committed offsets.
     *
     * @throws TidemarkException with the reason {@code NON_EMPTY_GROUP} if the group has members, or {@code
     *     GROUP_ID_NOT_FOUND}
     */
    void deleteConsumerGroup(String groupId);

    /**
     * Returns the transactional ids that the brokers remember, in order, without their partitions.
     *
     * @throws TidemarkException if there are more than 100,000; use {@link #forEachTransaction} then
     */
    List<TransactionDescription> listTransactions();

    /** Returns the ids whose transaction has not completed, in order, without their partitions. */
    List<TransactionDescription> listOpenTransactions();

    /**
     * Passes each transactional id to the action, in no order and without its partitions. Holds only a page of ids at a
     * time, and the timeout applies to each page. An id that is used meanwhile can be passed again.
     */
    void forEachTransaction(java.util.function.Consumer<TransactionDescription> action);

    /**
     * Describes the last transaction of an id.
     *
     * @throws TidemarkException with the reason {@code UNKNOWN_TRANSACTIONAL_ID}
     */
    TransactionDescription describeTransaction(String transactionalId);

    /**
     * Aborts the open transaction of an id in all its partitions, as its timeout would.
     *
     * @throws TidemarkException with the reason {@code UNKNOWN_TRANSACTIONAL_ID}, or {@code INVALID_TRANSACTION_STATE}
     *     if the last transaction is committed or there has been none
     */
    void abortTransaction(String transactionalId);
}
