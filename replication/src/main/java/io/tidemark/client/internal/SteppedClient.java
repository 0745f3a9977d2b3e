package io.tidemark.client.internal;

import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.AdminCall;
import io.tidemark.client.internal.admin.AdminRequests;
import io.tidemark.client.internal.admin.DeleteRecordsCall;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.CoordinatorRoute;
import io.tidemark.client.internal.agent.GroupCall;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.consumer.Consumers;
import io.tidemark.client.internal.producer.Producers;
import io.tidemark.transport.HostMemory;
import io.tidemark.transport.TransportFactory;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.DrainAction;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/** The simulator's entry point to the client: an agent that the caller starts and steps. No method blocks. */
public final class SteppedClient {
    private final ClientAgent agent;
    private final Producers producers;
    private final Consumers consumers;
    private final ClientConfig config;
    private final NanoClock clock;
    private final Map<Integer, CoordinatorRoute> coordinators = new HashMap<>();

    public SteppedClient(
            String bootstrap, ClientConfig config, TransportFactory transports, NanoClock clock, EpochClock epoch) {
        this.config = config;
        this.clock = clock;
        agent = new ClientAgent(HostPort.parse(bootstrap), config, transports, new ClientAgent.Clocks(clock, epoch));
        producers = new Producers(agent, agent::execute);
        consumers = new Consumers(agent, config.prefetchBytes());
    }

    public Agent agent() {
        return agent;
    }

    /** Runs the agent's idle strategy. */
    public void park() {
        agent.idle(0);
    }

    /** Completes with true once the topic exists. */
    public CompletableFuture<Boolean> createTopic(
            String name, int partitions, int replicationFactor, int minIsr, boolean fsynced) {
        NewTopic topic = NewTopic.builder(name)
                .partitions(partitions)
                .replicationFactor(replicationFactor)
                .minIsr(minIsr)
                .durability(fsynced ? NewTopic.Durability.FSYNCED : NewTopic.Durability.REPLICATED)
                .build();
        return createTopic(topic);
    }

    public CompletableFuture<Boolean> createTopic(NewTopic topic) {
        return ask(AdminRequests.createTopic(topic, timeoutMs()), ErrorCode.TOPIC_EXISTS)
                .thenApply(complete -> true);
    }

    public CompletableFuture<AdminReply> deleteTopic(String name) {
        return ask(AdminRequests.deleteTopic(name, Optional.empty(), timeoutMs()), ErrorCode.UNKNOWN_TOPIC);
    }

    public CompletableFuture<AdminReply> deleteTopic(String name, UUID topicId) {
        return ask(AdminRequests.deleteTopic(name, Optional.of(topicId), timeoutMs()), ErrorCode.UNKNOWN_TOPIC);
    }

    public CompletableFuture<AdminReply> addPartitions(String name, int total) {
        return ask(AdminRequests.addPartitions(name, total, List.of(), timeoutMs()), ErrorCode.NO_CHANGE);
    }

    public CompletableFuture<AdminReply> alterTopic(String name, Map<String, String> changes) {
        return ask(AdminRequests.alterTopic(name, changes, timeoutMs()), ErrorCode.NO_CHANGE);
    }

    public CompletableFuture<AdminReply> reassign(String name, int partition, List<Integer> brokers) {
        return partitions(AdminOperation.REASSIGN, new AdminCommand.Target(name, partition, brokers));
    }

    public CompletableFuture<AdminReply> setReplicationThrottle(long bytesPerSecond) {
        Map<String, String> settings = Map.of(AdminSettings.THROTTLE_BYTES, Long.toString(bytesPerSecond));
        return ask(AdminRequests.throttle(settings, timeoutMs()), ErrorCode.NONE);
    }

    public CompletableFuture<AdminReply> drain(int broker, DrainAction action) {
        return ask(AdminRequests.drain(broker, action, timeoutMs()), ErrorCode.NONE);
    }

    public CompletableFuture<AdminReply> cancelReassignments(String name) {
        return partitions(AdminOperation.CANCEL_REASSIGNMENT, whole(name));
    }

    public CompletableFuture<AdminReply> electPreferred(String name) {
        return partitions(AdminOperation.ELECT_PREFERRED, whole(name));
    }

    public CompletableFuture<AdminReply> electUnclean(String name) {
        return partitions(AdminOperation.ELECT_UNCLEAN, whole(name));
    }

    /** Completes with the new log start offset. The client must have the topic's metadata. */
    public CompletableFuture<Long> deleteRecords(String topic, int partition, long beforeOffset) {
        ClientAgent.Context context = agent.started().join();
        DeleteRecordsCall call = new DeleteRecordsCall(
                Objects.requireNonNull(agent.view().topic(topic), topic),
                partition,
                0,
                beforeOffset,
                context.metadata(),
                clock.nanoTime() + context.requestTimeoutNs());
        agent.execute(() -> context.calls().add(call));
        return call.result();
    }

    public CompletableFuture<GroupReply> group(GroupRequest request) {
        ClientAgent.Context context = agent.started().join();
        CoordinatorRoute route =
                coordinators.computeIfAbsent(request.groupsPartition(), key -> new CoordinatorRoute(context));
        GroupCall call = new GroupCall(request, route, clock.nanoTime() + context.requestTimeoutNs());
        agent.execute(() -> context.calls().add(call));
        return call.result();
    }

    private static AdminCommand.Target whole(String name) {
        return new AdminCommand.Target(name, AdminRequests.ALL_PARTITIONS, List.of());
    }

    private CompletableFuture<AdminReply> partitions(AdminOperation operation, AdminCommand.Target target) {
        return ask(AdminRequests.partitions(operation, List.of(target), timeoutMs()), ErrorCode.NONE);
    }

    private int timeoutMs() {
        return (int) config.requestTimeout().toMillis() / 4 * 3;
    }

    private CompletableFuture<AdminReply> ask(AdminCommand command, ErrorCode alreadyDone) {
        ClientAgent.Context context = agent.started().join();
        AdminCall call = new AdminCall(
                "operation " + command.operation(),
                command,
                alreadyDone,
                context.metadata(),
                clock.nanoTime() + config.requestTimeout().toNanos());
        agent.execute(() -> context.calls().add(call));
        return call.result();
    }

    /** Starts tracking a topic's metadata and refreshes it. */
    public void follow(String topic) {
        Metadata metadata = agent.started().join().metadata();
        agent.execute(() -> {
            metadata.add(topic);
            metadata.refresh();
        });
    }

    /** Returns null until the client has the topic's metadata. */
    public @Nullable List<PartitionDescription> partitions(String topic) {
        TopicDescription known = agent.view().topic(topic);
        return known == null ? null : known.partitions();
    }

    public Producer producer(ProducerConfig producerConfig) {
        return producers.open(producerConfig, HostMemory.UNLIMITED);
    }

    public Consumer consumer(ConsumerConfig consumerConfig) {
        return consumers.open(consumerConfig);
    }
}
