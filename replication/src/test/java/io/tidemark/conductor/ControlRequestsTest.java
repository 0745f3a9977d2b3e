package io.tidemark.conductor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.conductor.cluster.Records;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.controller.AddPartitions;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerRequest;
import io.tidemark.controller.CreateTopic;
import io.tidemark.controller.Placement;
import io.tidemark.controller.TopicDefaults;
import io.tidemark.controller.TopicRequests;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.internal.EnsembleText;
import io.tidemark.log.memory.Buffers;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.Release;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.AdminReplyDecoder;
import io.tidemark.wire.sbe.AdminRequestDecoder;
import io.tidemark.wire.sbe.AdminRequestEncoder;
import io.tidemark.wire.sbe.DescribeBrokerRequestDecoder;
import io.tidemark.wire.sbe.DescribeBrokerRequestEncoder;
import io.tidemark.wire.sbe.InitProducerIdReplyDecoder;
import io.tidemark.wire.sbe.InitProducerIdRequestEncoder;
import io.tidemark.wire.sbe.ProduceRequestEncoder;
import io.tidemark.wire.sbe.UpdateStatesReplyDecoder;
import io.tidemark.wire.sbe.UpdateStatesRequestEncoder;
import io.tidemark.wire.sbe.WitnessReplyDecoder;
import io.tidemark.wire.sbe.WitnessRequestDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Requests that lanes forward to the conductor. */
class ControlRequestsTest implements ControlRequests.Host {
    private static final long CONNECTION = 31;
    private static final int MIN_ISR_DEFAULT = 4;

    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader();
    private final ControlRequests requests = new ControlRequests(
            1, new TopicDefaults(3, CreateTopic.DEFAULT, MIN_ISR_DEFAULT, TopicConfig.DEFAULT, Map.of()), this);
    private final List<byte[]> replies = new ArrayList<>();
    private final List<ControllerRequest> submitted = new ArrayList<>();
    private final List<StoredPartition> received = new ArrayList<>();
    private final List<UUID> receivedDeletions = new ArrayList<>();
    private @Nullable AdminResult result;
    private boolean isController = true;
    private final Map<Replica, Consumer<Boolean>> asked = new HashMap<>();
    private @Nullable LogEnd logEnd;
    private long epoch = 5;
    private long waitNs;
    private final List<String> lostRegistrations = new ArrayList<>();
    private Runnable onCall = () -> {};

    @Test
    void shouldCloseOnlyTheConnectionOfARequestThatFails() {
        List<Throwable> failures = new ArrayList<>();
        OutOfMemoryError failure = new OutOfMemoryError("injected");
        onCall = () -> {
            throw failure;
        };
        writer.describeBrokerRequest().correlationId(1);
        requests.handleOrClose(CONNECTION, DescribeBrokerRequestDecoder.TEMPLATE_ID, writer.copy(), failures::add);
        assertEquals(List.of(), lostRegistrations);

        new AdminCommand(AdminOperation.DELETE_TOPIC.code(), 0, "t", Map.of(), List.of()).encode(writer, 2);
        requests.handleOrClose(CONNECTION, AdminRequestDecoder.TEMPLATE_ID, writer.copy(), failures::add);
        assertEquals(1, lostRegistrations.size());
        assertEquals(List.of(failure, failure), failures);
        assertEquals(List.of(0, 0), replies.stream().map(reply -> reply.length).toList());

        onCall = () -> {
            throw new IllegalStateException("a bug in the controller");
        };
        assertThrows(
                IllegalStateException.class,
                () -> requests.handleOrClose(
                        CONNECTION, AdminRequestDecoder.TEMPLATE_ID, writer.copy(), failures::add));
    }

    // The reply to a witness request may be delayed.
    @Test
    void shouldReplyToAWitnessRequestOnceDecided() {
        writer.witnessRequest().correlationId(9).brokerId(2).incarnation(7);
        byte[] message = writer.copy();
        requests.handle(CONNECTION, WitnessRequestDecoder.TEMPLATE_ID, message);
        assertEquals(List.of(), replies);

        Objects.requireNonNull(asked.get(new Replica(2, 7))).accept(true);

        byte[] reply = replies.get(0);
        WitnessReplyDecoder decoder = reader.witnessReply(Buffers.wrap(reply), 0, reply.length);
        assertEquals(9, decoder.correlationId());
        assertEquals(2, decoder.brokerId());
        assertEquals(7, decoder.incarnation());
        assertEquals(1, decoder.isDead());
    }

    @Test
    void shouldRejectAWitnessRequestThatNamesNoProcess() {
        writer.witnessRequest().correlationId(9).brokerId(-1).incarnation(7);
        byte[] message = writer.copy();

        WireFormatException rejected = assertThrows(
                WireFormatException.class,
                () -> requests.handle(CONNECTION, WitnessRequestDecoder.TEMPLATE_ID, message));

        assertEquals("no such process: message=WitnessRequest, brokerId=-1, incarnation=7", rejected.getMessage());
        assertEquals(Map.of(), asked);
    }

    @Test
    void shouldReplyWithTheNewTopic() {
        result = new AdminResult.Done(Records.TOPIC);

        AdminReply reply = createTopic(3, 3, 2);

        assertEquals(new AdminReply(ErrorCode.NONE, Records.TOPIC.topicId(), List.of(), ""), reply);
        assertEquals(TopicRequests.create("orders", 3, 3, 2, Durability.FSYNCED), submitted.get(0));
    }

    @Test
    void shouldFillInTheMinimumOfTheConfigurationWhenTheClientNamesNone() {
        result = new AdminResult.Exists("x");
        createTopic(3, 3, 0);
        createTopic(3, 3, -1);

        assertEquals(MIN_ISR_DEFAULT, ((CreateTopic) submitted.get(0)).minIsr());
        assertEquals(MIN_ISR_DEFAULT, ((CreateTopic) submitted.get(1)).minIsr());
    }

    @Test
    void shouldPassOnWhyThereIsNoTopic() {
        result = new AdminResult.Exists("it is there");
        assertRejected(ErrorCode.TOPIC_EXISTS, "it is there");
        result = new AdminResult.Rejected("too few brokers");
        assertRejected(ErrorCode.INVALID_REQUEST, "too few brokers");
        result = new AdminResult.Busy("not now");
        assertRejected(ErrorCode.BACK_PRESSURE, "not now");
        result = new AdminResult.Unknown("not there");
        assertRejected(ErrorCode.UNKNOWN_TOPIC, "not there");
        result = new AdminResult.NoChange("so already");
        assertRejected(ErrorCode.NO_CHANGE, "so already");
        result = null;
        assertRejected(ErrorCode.NOT_CONTROLLER, "the broker is not the controller: brokerId=1; ask the controller");
        isController = false;
        assertRejected(ErrorCode.NOT_CONTROLLER, "the broker is not the controller: brokerId=1; ask the controller");
    }

    @Test
    void shouldGiveANewProducerIdWithEpochZero() {
        InitProducerIdReplyDecoder reply = initProducerId(-1, (short) -1);

        assertEquals(ErrorCode.NONE, ErrorCode.of(reply.code()));
        assertEquals(900, reply.producerId());
        assertEquals(0, reply.producerEpoch());
    }

    // A producer bumps its epoch after an unknown outcome, and gets a new id when the epochs are exhausted.
    @Test
    void shouldRaiseTheEpochOfAProducerThatHasAnId() {
        InitProducerIdReplyDecoder reply = initProducerId(77, (short) 3);
        assertEquals(77, reply.producerId());
        assertEquals(4, reply.producerEpoch());

        InitProducerIdReplyDecoder last = initProducerId(77, (short) (Short.MAX_VALUE - 1));
        assertEquals(900, last.producerId());
        assertEquals(0, last.producerEpoch());
    }

    // I-16, CP-01: a message of an older controller changes nothing.
    @Test
    void shouldRejectPartitionStatesFromAnOlderController() {
        UpdateStatesReplyDecoder reply = updateStates(4);

        assertEquals(ErrorCode.STALE_CONTROLLER_EPOCH, ErrorCode.of(reply.code()));
        assertEquals(5, reply.controllerEpoch());
        assertEquals(List.of(), received);
        assertEquals(List.of(), receivedDeletions);
    }

    @Test
    void shouldAcceptPartitionStatesFromTheSameOrALaterController() {
        assertEquals(ErrorCode.NONE, ErrorCode.of(updateStates(5).code()));
        assertEquals(ErrorCode.NONE, ErrorCode.of(updateStates(6).code()));

        assertEquals(2, received.size());
        assertEquals(List.of(new UUID(5, 6), new UUID(5, 6)), receivedDeletions);
        assertEquals(partition(), received.get(0));
        assertEquals(6, epoch);
        assertEquals(
                ErrorCode.STALE_CONTROLLER_EPOCH, ErrorCode.of(updateStates(5).code()));
    }

    @Test
    void shouldReportTheLogEndOnRequest() {
        assertEquals(0, updateStates(5).logEnds().count());
        logEnd = new LogEnd(3, 33);

        UpdateStatesReplyDecoder.LogEndsDecoder ends = updateStates(5).logEnds();

        assertEquals(1, ends.count());
        UpdateStatesReplyDecoder.LogEndsDecoder end = ends.next();
        assertEquals(partition().id(), new PartitionId(new UUID(end.topicIdHigh(), end.topicIdLow()), end.partition()));
        assertEquals(logEnd, new LogEnd(end.lastEpoch(), end.endOffset()));
    }

    @Test
    void shouldRejectUnreadablePartitionStates() {
        encodeStates(5, "{\"leader\":".getBytes(StandardCharsets.UTF_8));
        requests.handle(CONNECTION, UpdateStatesRequestEncoder.TEMPLATE_ID, writer.copy());

        MutableDirectBuffer reply = last();
        assertEquals(
                ErrorCode.INVALID_REQUEST,
                ErrorCode.of(
                        reader.updateStatesReply(reply, 0, reply.capacity()).code()));
        assertEquals(List.of(), received);
    }

    @Test
    void shouldReportCountersAndIncarnation() {
        writer.describeBrokerRequest().correlationId(9);
        requests.handle(CONNECTION, DescribeBrokerRequestEncoder.TEMPLATE_ID, writer.copy());

        MutableDirectBuffer bytes = last();
        var reply = reader.describeBrokerReply(bytes, 0, bytes.capacity());
        assertEquals(1, reply.brokerId());
        assertEquals(12, reply.incarnation());
        Map<String, Long> counters = new TreeMap<>();
        for (var counter : reply.counters()) {
            counters.put(counter.name(), counter.value());
        }
        assertEquals(Map.of("a", 1L, "b", 2L, "release." + Release.CURRENT, 1L), counters);
        assertEquals(ensembleMembers(), EnsembleText.decode(reply.ensembleMembers()));
    }

    @Test
    void shouldRejectWhatIsNoRequestForTheConductor() {
        WireFormatException wrongKind = assertThrows(
                WireFormatException.class,
                () -> requests.handle(CONNECTION, ProduceRequestEncoder.TEMPLATE_ID, new byte[16]));
        assertEquals("not a request for the conductor: templateId=3", wrongKind.getMessage());

        assertThrows(
                WireFormatException.class,
                () -> requests.handle(CONNECTION, AdminRequestEncoder.TEMPLATE_ID, new byte[9]));
        assertTrue(replies.isEmpty());
    }

    // A broker times out, but the topic exists and the reply has its id.
    @Test
    void shouldReportBrokersThatTimedOut() {
        result = new AdminResult.Unanswered(Records.TOPIC, "not yet: pendingBrokers=[3]");

        assertEquals(
                new AdminReply(
                        ErrorCode.REPLICAS_NOT_READY,
                        Records.TOPIC.topicId(),
                        List.of(),
                        "not yet: pendingBrokers=[3]"),
                createTopic(3, 3, 2));
        assertEquals(1_000_000_000L, waitNs);
    }

    @Test
    void shouldRejectCommandsThatItDoesNotUnderstand() {
        assertInvalid(
                new AdminCommand((short) 99, 0, "t", Map.of(), List.of()),
                "unknown operation: operation=99; the client is newer than the broker, update the brokers");
        AdminReply unknown = send(command(Map.of("color", "red"), List.of()));
        assertEquals(ErrorCode.INVALID_REQUEST, unknown.code());
        assertTrue(
                unknown.message().startsWith("unknown setting: topic=t, setting=color; known are [cleanup.policy, "),
                unknown.message());
        assertInvalid(
                command(Map.of("partitions", "many"), List.of()),
                "a setting must be a whole number: topic=t, partitions=many");
        assertInvalid(
                command(Map.of("placement", "ROUND"), List.of()),
                "unknown placement: topic=t, placement=ROUND; known are [SPREAD, SEQUENTIAL]");
        assertInvalid(
                command(Map.of("durability", "ALWAYS"), List.of()),
                "unknown durability: topic=t, durability=ALWAYS; expected one of [REPLICATED, FSYNCED]");
        assertInvalid(
                command(Map.of(), List.of(new AdminCommand.Target("", 1, List.of(1)))),
                "the assignment must name the new partitions in order: topic=t, partition=1, expected=0");
        assertTrue(submitted.isEmpty());
    }

    @Test
    void shouldTakeCommandsWithAllTheirParts() {
        result = new AdminResult.Done(Records.TOPIC);
        send(command(
                Map.of("placement", "sequential"),
                List.of(new AdminCommand.Target("", 0, List.of(3, 1)), new AdminCommand.Target("", 1, List.of(1, 2)))));
        send(new AdminCommand(
                AdminOperation.ADD_PARTITIONS.code(),
                0,
                "t",
                Map.of("partitions", "5"),
                List.of(new AdminCommand.Target("", 4, List.of(2)))));

        assertEquals(
                new CreateTopic(
                        "t",
                        -1,
                        -1,
                        MIN_ISR_DEFAULT,
                        Durability.FSYNCED,
                        Placement.SEQUENTIAL,
                        List.of(List.of(3, 1), List.of(1, 2)),
                        TopicConfig.DEFAULT),
                submitted.get(0));
        assertEquals(new AddPartitions("t", 5, Placement.SPREAD, List.of(List.of(2))), submitted.get(1));
    }

    private static AdminCommand command(Map<String, String> settings, List<AdminCommand.Target> targets) {
        return new AdminCommand(AdminOperation.CREATE_TOPIC.code(), 0, "t", settings, targets);
    }

    private void assertInvalid(AdminCommand command, String text) {
        assertEquals(AdminReply.of(ErrorCode.INVALID_REQUEST, text), send(command));
    }

    private void assertRejected(ErrorCode code, String text) {
        assertEquals(AdminReply.of(code, text), createTopic(3, 3, 2));
    }

    private AdminReply createTopic(int partitions, int replicationFactor, int minIsr) {
        return send(new AdminCommand(
                AdminOperation.CREATE_TOPIC.code(),
                1000,
                "orders",
                Map.of(
                        "partitions", Integer.toString(partitions),
                        "replication.factor", Integer.toString(replicationFactor),
                        "min.isr", Integer.toString(minIsr)),
                List.of()));
    }

    private AdminReply send(AdminCommand command) {
        command.encode(writer, 7);
        requests.handle(CONNECTION, AdminRequestEncoder.TEMPLATE_ID, writer.copy());
        MutableDirectBuffer reply = last();
        AdminReplyDecoder decoder = reader.adminReply(reply, 0, reply.capacity());
        assertEquals(7, decoder.correlationId());
        return AdminReply.decode(decoder);
    }

    private InitProducerIdReplyDecoder initProducerId(long previousId, short previousEpoch) {
        writer.initProducerIdRequest()
                .correlationId(8)
                .previousProducerId(previousId)
                .previousEpoch(previousEpoch);
        requests.handle(CONNECTION, InitProducerIdRequestEncoder.TEMPLATE_ID, writer.copy());
        MutableDirectBuffer reply = last();
        return reader.initProducerIdReply(reply, 0, reply.capacity());
    }

    private UpdateStatesReplyDecoder updateStates(long controllerEpoch) {
        encodeStates(controllerEpoch, MetadataJson.encode(partition().state()));
        requests.handle(CONNECTION, UpdateStatesRequestEncoder.TEMPLATE_ID, writer.copy());
        MutableDirectBuffer reply = last();
        return reader.updateStatesReply(reply, 0, reply.capacity());
    }

    private void encodeStates(long controllerEpoch, byte[] stateJson) {
        byte[] topicJson = MetadataJson.encode(Records.TOPIC);
        UpdateStatesRequestEncoder request = writer.updateStatesRequest()
                .correlationId(6)
                .controllerBroker(2)
                .controllerEpoch(controllerEpoch)
                .full((short) 0);
        request.statesCount(1)
                .next()
                .topicIdHigh(Records.TOPIC.topicId().getMostSignificantBits())
                .topicIdLow(Records.TOPIC.topicId().getLeastSignificantBits())
                .partition(0)
                .createRevision(3)
                .modRevision(4)
                .casToken(5)
                .asksLogEnd((short) (logEnd == null ? 0 : 1))
                .topicName(Records.TOPIC.name())
                .putTopicJson(topicJson, 0, topicJson.length)
                .putStateJson(stateJson, 0, stateJson.length);
        request.deletedCount(1).next().topicIdHigh(5).topicIdLow(6);
    }

    private static StoredPartition partition() {
        return new StoredPartition(
                Records.TOPIC, Records.P0, Records.state(new Replica(1, 1)), new StateVersion(3, 4, 5));
    }

    private MutableDirectBuffer last() {
        return Buffers.wrap(replies.get(replies.size() - 1));
    }

    @Override
    public Optional<LogEnd> logEnd(PartitionId id) {
        return Optional.ofNullable(logEnd);
    }

    @Override
    public void reply(long connectionId, byte[] message) {
        assertEquals(CONNECTION, connectionId);
        replies.add(message);
    }

    @Override
    public boolean admin(ControllerRequest request, long wait, Consumer<@Nullable AdminResult> reply) {
        onCall.run();
        submitted.add(request);
        waitNs = wait;
        if (isController) {
            reply.accept(result);
        }
        return isController;
    }

    @Override
    public boolean isController() {
        return isController;
    }

    @Override
    public long nextProducerId() {
        return 900;
    }

    @Override
    public long controllerEpoch() {
        return epoch;
    }

    @Override
    public void statesFromController(
            int broker, long controllerEpoch, List<StoredPartition> states, List<UUID> deleted, boolean isAll) {
        epoch = controllerEpoch;
        received.addAll(states);
        receivedDeletions.addAll(deleted);
    }

    @Override
    public void confirmFailure(Replica process, Consumer<Boolean> verdict) {
        asked.put(process, verdict);
    }

    @Override
    public Map<String, Long> counters() {
        onCall.run();
        return Map.of("a", 1L, "b", 2L);
    }

    @Override
    public List<EnsembleMember> ensembleMembers() {
        return List.of(new EnsembleMember(1, "[::1]:2181", EnsembleMember.State.LEADER));
    }

    @Override
    public long incarnation() {
        return 12;
    }

    @Override
    public void throttle(AdminCommand command, Consumer<AdminReply> reply) {
        throw new AssertionError("unexpected: " + command);
    }

    @Override
    public AdminReply deletion(AdminCommand command) {
        throw new AssertionError("unexpected: " + command);
    }

    @Override
    public void registrationGone(String reason) {
        lostRegistrations.add(reason);
    }
}
