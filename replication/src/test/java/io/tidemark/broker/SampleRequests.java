package io.tidemark.broker;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Compression;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.TransactionTable;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Valid requests of every type for partition 0 of a topic, as input for {@link WireFuzzTest}. */
final class SampleRequests {
    private final MessageWriter writer = new MessageWriter();
    private final String clusterId;
    private final TopicState topic;
    private final Replica follower;
    private final long high;
    private final long low;
    private PartitionState state;

    /** A request and the role that normally sends it. */
    @SuppressWarnings("ArrayRecordComponent")
    record Sample(Role role, byte[] header, byte[] payload) {
        byte[] frame() {
            return FrameMutator.frame(header, payload);
        }
    }

    SampleRequests(String clusterId, TopicState topic, PartitionState state) {
        this.clusterId = clusterId;
        this.topic = topic;
        this.state = state;
        follower = state.isr().get(1);
        high = topic.topicId().getMostSignificantBits();
        low = topic.topicId().getLeastSignificantBits();
    }

    List<Sample> all() {
        List<Sample> all = new ArrayList<>(List.of(hello(Role.CLIENT), fetch(0), fetch(1), describe(1)));
        all.add(produce(Compression.NONE, 1, -1));
        all.add(produce(Compression.GZIP, -1, 7));
        writer.consumeRequest()
                .correlationId(1)
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0)
                .leaderEpoch(-1)
                .fetchOffset(0)
                .maxBytes(1024)
                .maxWaitMs(1)
                .lastFetchedEpoch(-1)
                .readsCommitted((short) 1);
        all.add(written(Role.CLIENT));
        writer.offsetsRequest()
                .correlationId(1)
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0)
                .leaderEpoch(-1);
        all.add(written(Role.CLIENT));
        List<GroupRequest.Entry> entries = List.of(new GroupRequest.Entry("range", new byte[8]));
        all.add(group(new GroupRequest.Commit(
                "g", Membership.NONE, List.of(new GroupOffset("t", new UUID(high, low), 0, 1, 0, "m")))));
        all.add(group(new GroupRequest.Join("g", "", "instance", "c", 100, 100, "consumer", entries)));
        byte[] batch = produce(Compression.NONE, -1, 8).payload();
        writer.conditionalProduceRequest()
                .correlationId(1)
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0)
                .leaderEpoch(-1)
                .timeoutMs(100)
                .expectedOffset(0)
                .requiredEpoch(-1);
        all.add(new Sample(Role.CLIENT, writer.copy(), batch));
        writer.deleteRecordsRequest()
                .correlationId(1)
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0)
                .beforeOffset(0);
        all.add(written(Role.CLIENT));
        writer.barrierRequest()
                .correlationId(1)
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0);
        all.add(written(Role.CLIENT));
        addTransactionRequests(all);
        addUsageRequests(all);
        writer.loginRequest().correlationId(1).mechanism("SCRAM-SHA-256").putToken(new byte[8], 0, 8);
        all.add(written(Role.CLIENT));
        all.add(metadata(List.of(topic.name(), "unknown")));
        writer.initProducerIdRequest().correlationId(1).previousProducerId(7).previousEpoch((short) 0);
        all.add(written(Role.CLIENT));
        writer.witnessRequest().correlationId(1).brokerId(follower.broker()).incarnation(0);
        all.add(written(Role.PROBE));
        for (AdminOperation operation : AdminOperation.values()) {
            all.add(admin(operation));
        }
        all.add(updateStates(state.controllerEpoch()));
        return all;
    }

    private void addTransactionRequests(List<Sample> all) {
        new TransactionRef(TransactionTable.PRODUCER_ID_MIN, (short) 0, 1)
                .encodeMarker(writer, topic.topicId(), 0, false, 0)
                .correlationId(1);
        all.add(written(Role.CLIENT));
        writer.producersRequest()
                .correlationId(1)
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0);
        all.add(written(Role.CLIENT));
        all.add(group(new TransactionRequest.Init("t", TransactionRef.NONE, 100)));
    }

    private void addUsageRequests(List<Sample> all) {
        writer.storageRequest().correlationId(1).brokerId(1);
        all.add(written(Role.CLIENT));
        writer.recordTimesRequest()
                .correlationId(1)
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0)
                .endOffset(1)
                .offsetsCount(1)
                .next()
                .fromOffset(0);
        all.add(written(Role.CLIENT));
    }

    Sample hello(Role role) {
        return hello(role, clusterId);
    }

    Sample hello(Role role, String cluster) {
        writer.hello()
                .protocolVersion(FrameDescriptor.PROTOCOL_VERSION)
                .role((short) role.code())
                .lane(0)
                .brokerId(follower.broker())
                .incarnation(follower.incarnation())
                .controllerEpoch(state.controllerEpoch())
                .clusterId(cluster);
        return written(role);
    }

    Sample describe(long correlationId) {
        writer.describeBrokerRequest().correlationId(correlationId);
        return written(Role.CLIENT);
    }

    Sample group(GroupRequest request) {
        GroupCodec.encode(writer, 1, request);
        return written(Role.CLIENT);
    }

    Sample metadata(List<String> names) {
        var topics = writer.metadataRequest().correlationId(1).topicsCount(names.size());
        names.forEach(name -> topics.next().name(name));
        return written(Role.CLIENT);
    }

    Sample fetch(int sequence) {
        var request = writer.fetchRequest()
                .correlationId(1)
                .brokerId(follower.broker())
                .incarnation(follower.incarnation())
                .sessionSequence(sequence)
                .maxWaitMs(0)
                .maxBytes(1024);
        request.partitionsCount(1)
                .next()
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0)
                .leaderEpoch(state.leaderEpoch())
                .fetchOffset(1)
                .readOffset(1)
                .flushedOffset(0)
                .lastFetchedEpoch(0);
        request.forgottenCount(1).next().topicIdHigh(high).topicIdLow(low).partition(1);
        request.confirmedCount(1)
                .next()
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0)
                .round(1);
        return written(Role.FOLLOWER);
    }

    /** Returns an update that the broker applies, because it is newer than the previous ones. */
    Sample nextUpdate() {
        state = state.withNextEpoch();
        return updateStates(Long.MAX_VALUE);
    }

    private Sample updateStates(long epoch) {
        byte[] topicJson = MetadataJson.encode(topic);
        byte[] stateJson = MetadataJson.encode(state);
        var request = writer.updateStatesRequest()
                .correlationId(1)
                .controllerBroker(1)
                .controllerEpoch(epoch)
                .full((short) 0);
        request.statesCount(1)
                .next()
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0)
                .createRevision(1)
                .modRevision(1)
                .casToken(1)
                .asksLogEnd((short) 1)
                .topicName(topic.name())
                .putTopicJson(topicJson, 0, topicJson.length)
                .putStateJson(stateJson, 0, stateJson.length);
        request.deletedCount(1).next().topicIdHigh(1).topicIdLow(2);
        return written(Role.CONTROLLER);
    }

    private Sample produce(Compression compression, int acks, long producerId) {
        BatchBuilder batch = new BatchBuilder(1024).compression(compression);
        batch.append(1000, new byte[2], new byte[compression == Compression.NONE ? 4 : 200]);
        batch.append(1001, null, new byte[1]);
        int first = producerId < 0 ? -1 : 0;
        byte[] payload = new byte[batch.build(producerId, (short) first, first)];
        batch.buffer().getBytes(0, payload);
        writer.produceRequest()
                .correlationId(1)
                .topicIdHigh(high)
                .topicIdLow(low)
                .partition(0)
                .leaderEpoch(-1)
                .acks((byte) acks)
                .timeoutMs(100);
        return new Sample(Role.CLIENT, writer.copy(), payload);
    }

    private Sample admin(AdminOperation operation) {
        Map<String, String> settings = switch (operation) {
            case CREATE_TOPIC -> Map.of(AdminSettings.MIN_ISR, "1");
            case ADD_PARTITIONS -> Map.of(AdminSettings.PARTITIONS, "2");
            case ALTER_TOPIC -> Map.of("retention.ms", "100000", AdminSettings.MIN_ISR, "1");
            default -> Map.of();
        };
        String name =
                operation == AdminOperation.CREATE_TOPIC || operation == AdminOperation.DELETE_TOPIC ? "new" : "admin";
        int partition = operation == AdminOperation.ADD_PARTITIONS ? 1 : 0;
        return admin(new AdminCommand(
                operation.code(), 100, name, settings, List.of(new AdminCommand.Target(name, partition, List.of(1)))));
    }

    Sample admin(AdminCommand command) {
        command.encode(writer, 1);
        return written(Role.CLIENT);
    }

    private Sample written(Role role) {
        return new Sample(role, writer.copy(), new byte[0]);
    }
}
