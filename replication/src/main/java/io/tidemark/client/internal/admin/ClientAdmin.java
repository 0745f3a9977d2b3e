package io.tidemark.client.internal.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.BrokerUsage;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.ConsumerGroupDescription;
import io.tidemark.client.ConsumerGroupLags;
import io.tidemark.client.DrainState;
import io.tidemark.client.MoveOptions;
import io.tidemark.client.MoveProgress;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.PartitionOutcome;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicUsage;
import io.tidemark.client.TransactionDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.MetadataCall;
import io.tidemark.client.internal.agent.MetadataReplyReader;
import io.tidemark.client.internal.agent.OffsetsCall;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.TopicNames;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.SlowestGroup;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.DrainAction;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.ReplicaNotice;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link Admin} with calls that run on the client agent. Thread-safe. */
public final class ClientAdmin implements Admin {
    private static final Logger LOG = LoggerFactory.getLogger(ClientAdmin.class);

    /** Retries on other brokers when a topic is unknown; about one second in total. */
    private static final int UNKNOWN_TOPIC_RETRIES = 24;

    private static final long LEADER_WAIT_NS = 5_000_000_000L;

    private final ClientAgent.Context context;

    public ClientAdmin(ClientAgent.Context context) {
        this.context = context;
    }

    long nowNs() {
        return context.clock().nanoTime();
    }

    private long deadlineNs() {
        return Deadlines.after(nowNs(), context.requestTimeoutNs());
    }

    @Override
    public void createTopic(String name, int partitions, int replicationFactor) {
        var unused = createTopic(NewTopic.builder(name)
                .partitions(partitions)
                .replicationFactor(replicationFactor)
                .build());
    }

    @Override
    public void createTopic(String name, int partitions, int replicationFactor, int minIsr) {
        var unused = createTopic(NewTopic.builder(name)
                .partitions(partitions)
                .replicationFactor(replicationFactor)
                .minIsr(minIsr)
                .build());
    }

    @Override
    public boolean createTopic(NewTopic topic) {
        final long deadlineNs = deadlineNs();
        boolean isCreated = true;
        try {
            change(
                    "creating topic " + topic.name(),
                    AdminRequests.createTopic(topic, brokerTimeoutMs()),
                    ErrorCode.TOPIC_EXISTS,
                    deadlineNs);
        } catch (TidemarkException rejected) {
            if (rejected.reason() != ErrorCode.TOPIC_EXISTS || !topic.ifNotExists()) {
                throw rejected;
            }
            isCreated = false;
        }
        // Wait for the metadata, so that the caller can use the topic immediately.
        try {
            final TopicDescription known =
                    context.agent().awaitFreshTopic(topic.name(), 0, Deadlines.left(nowNs(), deadlineNs));
            if (isCreated) {
                warnIfGrowing(known);
                awaitLeaders(known, deadlineNs);
            }
        } catch (TidemarkException failure) {
            throw isCreated ? failure.withUnknownOutcome() : failure;
        }
        return isCreated;
    }

    /**
     * Waits briefly until the leaders have opened their new logs. The controller replies earlier, and a producer that
     * does not retry, such as Kafka's with acks=0, would lose its first records.
     */
    private void awaitLeaders(TopicDescription topic, long deadlineNs) {
        final long nowNs = nowNs();
        final long untilNs = Deadlines.after(nowNs, Math.min(LEADER_WAIT_NS, Deadlines.left(nowNs, deadlineNs)));
        try {
            for (PartitionDescription partition : topic.partitions()) {
                if (partition.leader() >= 0) {
                    final TopicPartition name = new TopicPartition(topic.name(), partition.partition());
                    var unused = context.agent()
                            .ask(new OffsetsCall(name, OffsetsCall.NO_TIMESTAMP, context.metadata(), untilNs));
                }
            }
        } catch (TidemarkException failure) {
            LOG.debug("a new partition is not served yet: topic={}", topic.name(), failure);
        }
    }

    private static void warnIfGrowing(TopicDescription topic) {
        if (topic.isGrowing()) {
            LOG.warn(
                    "Topic {} has partitions with fewer than 3 replicas, and gets more as brokers join;"
                            + " set a replication factor to choose the number yourself",
                    topic.name());
        }
    }

    @Override
    public void addPartitions(String topic, int total) {
        addPartitions(topic, total, List.of());
    }

    @Override
    public void addPartitions(String topic, int total, List<List<Integer>> assignment) {
        addPartitions(topic, total, assignment, false);
    }

    @Override
    public void addPartitionsAllowingReordering(String topic, int total, List<List<Integer>> assignment) {
        addPartitions(topic, total, assignment, true);
    }

    private void addPartitions(String topic, int total, List<List<Integer>> assignment, boolean allowsReordering) {
        if (total < 1 || (!assignment.isEmpty() && assignment.size() >= total)) {
            throw new IllegalArgumentException("total must be 1 or more, and above the number of assigned partitions: "
                    + "topic=" + topic + ", total=" + total + ", assigned=" + assignment.size());
        }
        final TopicDescription before = describeTopic(topic);
        // The controller rejects the other cases.
        if (total > before.partitions().size() && !GroupsTopic.hasId(before.topicId())) {
            new KeyMoves(reader(), before).requireHarmless(() -> ask(Set.of(), 0), allowsReordering);
        }
        final long deadlineNs = deadlineNs();
        change(
                "adding partitions to topic " + topic,
                AdminRequests.addPartitions(topic, total, assignment, brokerTimeoutMs()),
                ErrorCode.NO_CHANGE,
                deadlineNs);
        // Wait for the metadata, so that the next record with a key is routed by the new count.
        try {
            final TopicDescription known =
                    context.agent().awaitFreshTopic(topic, total - 1, Deadlines.left(nowNs(), deadlineNs));
            warnIfGrowing(known);
            awaitLeaders(known, deadlineNs);
        } catch (TidemarkException failure) {
            throw failure.withUnknownOutcome();
        }
    }

    @Override
    public void alterTopic(String topic, Map<String, String> changes) {
        change(
                "configuring topic " + topic,
                AdminRequests.alterTopic(topic, changes, brokerTimeoutMs()),
                ErrorCode.NO_CHANGE,
                deadlineNs());
    }

    @Override
    public void deleteTopic(String name) {
        deleteTopic(name, Optional.empty());
    }

    @Override
    public void deleteTopic(String name, UUID topicId) {
        deleteTopic(name, Optional.of(topicId));
    }

    private void deleteTopic(String name, Optional<UUID> topicId) {
        change(
                "deleting topic " + name,
                AdminRequests.deleteTopic(name, topicId, brokerTimeoutMs()),
                ErrorCode.UNKNOWN_TOPIC,
                deadlineNs());
    }

    @Override
    public long deleteRecords(String topic, int partition, long beforeOffset) {
        final String where = "topic=" + Objects.requireNonNull(topic, "topic") + ", partition=" + partition;
        if (partition < 0 || beforeOffset < -1) {
            throw new IllegalArgumentException("the partition must be 0 or more, and the offset -1 or more: " + where
                    + ", beforeOffset=" + beforeOffset);
        }
        final long deadlineNs = deadlineNs();
        final TopicDescription known = context.agent().awaitFreshTopic(topic, partition, context.requestTimeoutNs());
        if (partition >= known.partitions().size()) {
            throw new UnknownTopicException("unknown partition: " + where + ", partitions="
                    + known.partitions().size());
        }
        // An older replica would keep the records, so check the versions before deleting any.
        final long start =
                context.agent().ask(new DeleteRecordsCall(known, partition, 0, 0, context.metadata(), deadlineNs));
        try {
            return context.agent()
                    .ask(new DeleteRecordsCall(known, partition, start, beforeOffset, context.metadata(), deadlineNs));
        } catch (TidemarkException failure) {
            throw failure.reason() == ErrorCode.OFFSET_OUT_OF_RANGE || failure.outcomeUnknown()
                    ? failure
                    : failure.withUnknownOutcome();
        }
    }

    @Override
    public List<PartitionMove> planReassignment(List<String> topics, List<Integer> brokers) {
        return ReassignmentPlan.moves(
                topics.stream().distinct().map(this::describeTopic).toList(),
                describeCluster().brokers(),
                brokers);
    }

    @Override
    public List<PartitionOutcome> reassign(List<PartitionMove> moves) {
        if (moves.isEmpty()) {
            throw new IllegalArgumentException("no partitions given: moves=[]; specify at least one");
        }
        return partitions(
                "reassigning partitions",
                AdminOperation.REASSIGN,
                moves.stream()
                        .map(move -> new AdminCommand.Target(move.topic(), move.partition(), move.replicas()))
                        .toList());
    }

    /** No targets mean all partitions. */
    List<PartitionOutcome> cancel(List<AdminCommand.Target> targets) {
        return partitions("cancelling reassignments", AdminOperation.CANCEL_REASSIGNMENT, targets);
    }

    @Override
    public MoveProgress rebalance(MoveOptions options) {
        return new BalanceAdmin(this).rebalance(options);
    }

    @Override
    public MoveProgress drainBrokers(List<Integer> brokers, MoveOptions options) {
        return new BalanceAdmin(this).drain(List.copyOf(brokers), options);
    }

    @Override
    public void cancelDrain(int broker) {
        new BalanceAdmin(this).cancelDrain(broker);
    }

    @Override
    public Map<Integer, DrainState> drainedBrokers() {
        return new BalanceAdmin(this).drained();
    }

    @Override
    public MoveProgress setReplicationFactor(String topic, int factor, MoveOptions options) {
        return new BalanceAdmin(this).setReplicationFactor(topic, factor, options);
    }

    AdminReply drain(int broker, DrainAction action) {
        return change(
                action == DrainAction.LIST ? "listing drained brokers" : "draining broker " + broker,
                AdminRequests.drain(broker, action, brokerTimeoutMs()),
                ErrorCode.NONE,
                deadlineNs());
    }

    ClusterLayout layout(List<String> expected) {
        for (int retries = 0; ; retries++) {
            final MetadataReplyReader reply = ask(Set.of(), 0);
            final ClusterLayout layout = new ClusterLayout(reply.cluster(), reply.topics());
            if (retries == UNKNOWN_TOPIC_RETRIES || expected.stream().allMatch(name -> layout.topic(name) != null)) {
                return layout;
            }
            // The broker that replied may not know of a new topic yet.
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1) / UNKNOWN_TOPIC_RETRIES);
        }
    }

    @Override
    public List<PartitionOutcome> cancelReassignments(List<String> topics) {
        return cancel(whole(topics));
    }

    @Override
    public List<PartitionOutcome> electPreferred(List<String> topics) {
        return partitions("electing preferred leaders", AdminOperation.ELECT_PREFERRED, whole(topics));
    }

    @Override
    public List<PartitionOutcome> electUnclean(String topic) {
        return partitions("electing leaders uncleanly", AdminOperation.ELECT_UNCLEAN, whole(List.of(topic)));
    }

    @Override
    public void setReplicationThrottle(long bytesPerSecond) {
        if (bytesPerSecond < 1) {
            throw new IllegalArgumentException("the throttle must be 1 or more: bytesPerSecond=" + bytesPerSecond
                    + "; use clearReplicationThrottle to remove it");
        }
        throttle("setting", Map.of(AdminSettings.THROTTLE_BYTES, Long.toString(bytesPerSecond)));
    }

    @Override
    public void clearReplicationThrottle() {
        throttle("clearing", Map.of(AdminSettings.THROTTLE_BYTES, ""));
    }

    @Override
    public OptionalLong replicationThrottle() {
        final String rate = throttle("reading", Map.of()).message();
        return rate.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(rate));
    }

    AdminReply throttle(String verb, Map<String, String> settings) {
        return change(
                verb + " the replication throttle",
                AdminRequests.throttle(settings, brokerTimeoutMs()),
                ErrorCode.NONE,
                deadlineNs());
    }

    private static List<AdminCommand.Target> whole(List<String> topics) {
        return topics.stream()
                .map(topic -> new AdminCommand.Target(topic, AdminRequests.ALL_PARTITIONS, List.of()))
                .toList();
    }

    private List<PartitionOutcome> partitions(
            String what, AdminOperation operation, List<AdminCommand.Target> targets) {
        final AdminCommand command = AdminRequests.partitions(operation, targets, brokerTimeoutMs());
        final AdminReply reply = change(what, command, ErrorCode.NONE, deadlineNs());
        return reply.results().stream()
                .map(result ->
                        new PartitionOutcome(result.topic(), result.partition(), result.code(), result.message()))
                .toList();
    }

    private AdminReply change(String what, AdminCommand command, ErrorCode alreadyDone, long deadlineNs) {
        AdminRequests.check(command);
        final AdminCall call = new AdminCall(what, command, alreadyDone, context.metadata(), deadlineNs);
        try {
            return context.agent().ask(call);
        } catch (TidemarkException failure) {
            // An interrupt ends only the wait; the call continues.
            final boolean unknown = call.mayHaveTakenEffect() || failure.getCause() instanceof InterruptedException;
            throw unknown ? failure.withUnknownOutcome() : failure;
        }
    }

    /** The controller must time out first, so that its error reaches the caller. */
    private int brokerTimeoutMs() {
        return (int) Math.min(Integer.MAX_VALUE, context.requestTimeoutNs() / 4 * 3 / 1_000_000L);
    }

    @Override
    public List<String> listTopics() {
        return describeTopics().stream().map(TopicDescription::name).toList();
    }

    private MetadataReplyReader ask(Set<String> topics, int unknownTopicRetries) {
        final MetadataReplyReader reply =
                context.agent().ask(new MetadataCall(topics, unknownTopicRetries, deadlineNs()));
        context.agent().execute(() -> context.metadata().update(reply));
        return reply;
    }

    @Override
    public TopicDescription describeTopic(String name) {
        if (!TopicNames.isLegal(name)) {
            throw TopicNames.illegal(name);
        }
        final MetadataReplyReader reply = ask(Set.of(name), UNKNOWN_TOPIC_RETRIES);
        for (TopicDescription topic : reply.topics()) {
            if (topic.name().equals(name)) {
                return topic;
            }
        }
        final ErrorCode code = reply.failures().getOrDefault(name, ErrorCode.UNKNOWN_TOPIC);
        if (code == ErrorCode.AUTHORIZATION_FAILED) {
            throw context.metadata().denial(Right.DESCRIBE, ResourceType.TOPIC, name);
        }
        final String cause = code == ErrorCode.BACK_PRESSURE
                ? "the broker lacks the state of a partition; try again, and if this lasts, read the broker's log"
                : code.text();
        throw code == ErrorCode.UNKNOWN_TOPIC
                ? new UnknownTopicException("unknown topic: topic=" + name + "; check its name"
                        + context.agent().cluster().warning())
                : new TidemarkException(code, "cannot describe topic: topic=" + name + ", cause=" + cause, null);
    }

    @Override
    public List<TopicDescription> describeTopics() {
        return topics(false);
    }

    @Override
    public List<TopicDescription> describeInternalTopics() {
        return topics(true);
    }

    private List<TopicDescription> topics(boolean internal) {
        return ask(Set.of(), 0).topics().stream()
                .filter(topic -> GroupsTopic.hasId(topic.topicId()) == internal)
                .toList();
    }

    @Override
    public ClusterDescription describeCluster() {
        return ask(Set.of(), 0).cluster();
    }

    @Override
    public List<TopicUsage> topicUsage(List<String> topics) {
        final List<TopicDescription> described = topics.isEmpty()
                ? describeTopics()
                : topics.stream().map(this::describeTopic).toList();
        return new UsageAdmin(reader(), describeCluster()).topics(described);
    }

    @Override
    public List<BrokerUsage> brokerUsage() {
        final MetadataReplyReader all = ask(Set.of(), 0);
        return new UsageAdmin(reader(), all.cluster()).brokers(all.topics());
    }

    @Override
    public ConsumerGroupLags consumerGroupLags() {
        final MetadataReplyReader all = ask(Set.of(), 0);
        return new LagAdmin(reader(), all, all.topics()).read();
    }

    /** Returns the group with the most unread records of a topic, or null if that cannot be found out now. */
    public @Nullable SlowestGroup slowestGroup(TopicDescription topic) {
        return new LagAdmin(reader(), ask(Set.of(), 0), List.of(topic)).slowest();
    }

    public ClusterReader reader() {
        return new ClusterReader(context);
    }

    @Override
    public Map<String, Long> brokerCounters(int brokerId) {
        final Map<String, Long> counters =
                new TreeMap<>(describeBroker(brokerId).counters());
        counters.keySet()
                .removeIf(name -> name.startsWith(AdminSettings.PROBLEM_PREFIX) || ReplicaNotice.isNotice(name));
        return Collections.unmodifiableMap(counters);
    }

    DescribeBrokerCall.Reply describeBroker(int brokerId, long timeoutNs) {
        return context.agent()
                .ask(new DescribeBrokerCall(brokerId, context.metadata(), Deadlines.after(nowNs(), timeoutNs)));
    }

    public DescribeBrokerCall.Reply describeBroker(int brokerId) {
        return describeBroker(brokerId, context.requestTimeoutNs());
    }

    /** Includes bootstrap brokers that are not registered. */
    public Set<Integer> connectedBrokers() {
        return context.agent().inspect(context.connections()::connectedBrokers).keySet();
    }

    @Override
    public Optional<String> brokerRelease(int brokerId) {
        return Optional.of(describeBroker(brokerId).release());
    }

    @Override
    public List<EnsembleMember> ensembleMembers(int brokerId) {
        return describeBroker(brokerId).ensemble();
    }

    @Override
    public List<String> listConsumerGroups() {
        return groups().list();
    }

    @Override
    public ConsumerGroupDescription describeConsumerGroup(String groupId) {
        return describeGroupDetails(groupId).description();
    }

    public GroupDetails describeGroupDetails(String groupId) {
        return groups().describe(groupId);
    }

    @Override
    public Map<TopicPartition, OffsetAndMetadata> listConsumerGroupOffsets(String groupId) {
        return groups().offsets(groupId);
    }

    @Override
    public void alterConsumerGroupOffsets(String groupId, Map<TopicPartition, OffsetAndMetadata> offsets) {
        groups().alterOffsets(groupId, offsets);
    }

    @Override
    public void deleteConsumerGroupOffsets(String groupId, Collection<TopicPartition> partitions) {
        groups().deleteOffsets(groupId, partitions);
    }

    @Override
    public void deleteConsumerGroup(String groupId) {
        groups().delete(groupId);
    }

    @Override
    public List<TransactionDescription> listTransactions() {
        return new TransactionAdmin(context, deadlineNs()).list(false);
    }

    @Override
    public List<TransactionDescription> listOpenTransactions() {
        return new TransactionAdmin(context, deadlineNs()).list(true);
    }

    @Override
    public void forEachTransaction(Consumer<TransactionDescription> action) {
        TransactionAdmin.forEach(() -> new TransactionAdmin(context, deadlineNs()), false, action);
    }

    @Override
    public TransactionDescription describeTransaction(String transactionalId) {
        return new TransactionAdmin(context, deadlineNs()).describe(transactionalId);
    }

    @Override
    public void abortTransaction(String transactionalId) {
        new TransactionAdmin(context, deadlineNs()).abort(transactionalId);
    }

    private GroupAdmin groups() {
        return new GroupAdmin(context, deadlineNs());
    }
}
