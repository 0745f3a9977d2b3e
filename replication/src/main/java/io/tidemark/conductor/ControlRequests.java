package io.tidemark.conductor;

import io.tidemark.conductor.cluster.HandoverWire;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerRequest;
import io.tidemark.controller.CreateGroupsTopic;
import io.tidemark.controller.TopicCreation;
import io.tidemark.controller.TopicDefaults;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.internal.EnsembleText;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.memory.Buffers;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.Release;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.partition.Successors;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.AdminRequestDecoder;
import io.tidemark.wire.sbe.DescribeBrokerReplyEncoder;
import io.tidemark.wire.sbe.DescribeBrokerRequestDecoder;
import io.tidemark.wire.sbe.GroupRequestDecoder;
import io.tidemark.wire.sbe.InitProducerIdRequestDecoder;
import io.tidemark.wire.sbe.UpdateStatesReplyEncoder;
import io.tidemark.wire.sbe.UpdateStatesRequestDecoder;
import io.tidemark.wire.sbe.WitnessRequestDecoder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the requests that lanes forward to the conductor.
 *
 * <p>UpdateStates is fenced by the controller epoch. Within an epoch, partition states may arrive twice or out of
 * order, because each carries its own epochs.
 */
final class ControlRequests {
    /** Highest epoch of an idempotent producer before it gets a new id. */
    private static final short PRODUCER_EPOCH_MAX = Short.MAX_VALUE - 1;

    /** Caps the time for which an admin request waits for brokers. */
    private static final int ADMIN_WAIT_MAX_MS = 300_000;

    private static final long MILLISECOND_NS = 1_000_000L;

    /** The conductor operations that the requests need. */
    interface Host {
        void reply(long connectionId, byte[] message);

        /**
         * Submits a request to the local controller.
         *
         * @param waitNs how long to wait for brokers to acknowledge new replicas
         * @param result receives the result, or null if the term ends first
         * @return false, without a result, if this broker is not the controller
         */
        boolean admin(ControllerRequest change, long waitNs, Consumer<@Nullable AdminResult> result);

        boolean isController();

        long nextProducerId();

        /** Ends the incarnation, and with it the controller term. The next one reads all state again. */
        void registrationGone(String reason);

        /** Reads or changes the replication throttle, which needs no controller. */
        void throttle(AdminCommand command, Consumer<AdminReply> reply);

        /** Says from this broker's metadata whether a topic was deleted. */
        AdminReply deletion(AdminCommand command);

        /** The highest controller epoch seen. */
        long controllerEpoch();

        /** Applies an update from the current controller; {@code isAll} marks the end of a full update. */
        void statesFromController(
                int broker, long epoch, List<StoredPartition> states, List<UUID> deleted, boolean isAll);

        /** Reports, possibly after a short wait, whether this broker has itself found a process dead. */
        void confirmFailure(Replica process, Consumer<Boolean> verdict);

        Map<String, Long> counters();

        List<EnsembleMember> ensembleMembers();

        /** Returns the incarnation, or -1 while unregistered. */
        long incarnation();

        /** Returns the end of a local log; empty if it is not open or has failed. */
        Optional<LogEnd> logEnd(PartitionId id);

        /** Makes this broker, as the leader of the state, prepare a handover. Returns who can replace it so far. */
        default Successors prepareHandover(PartitionId id, PartitionState state) {
            return Successors.all(state);
        }
    }

    private final int brokerId;
    private final TopicDefaults topicDefaults;
    private final Host host;
    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private final MutableDirectBuffer buffer = Buffers.empty();

    /** Whether the current request has reached the controller or the broker's metadata. */
    private boolean isChangingState;

    ControlRequests(int brokerId, TopicDefaults topicDefaults, Host host) {
        this.brokerId = brokerId;
        this.topicDefaults = topicDefaults;
        this.host = host;
    }

    static boolean isFromBroker(int templateId) {
        return templateId == UpdateStatesRequestDecoder.TEMPLATE_ID || templateId == WitnessRequestDecoder.TEMPLATE_ID;
    }

    /**
     * Like {@link #handle}, but a request that fails only closes its connection. If it ran out of memory in the middle
     * of a change, the broker registers again. Any other exception in a change is a bug, and is thrown.
     */
    void handleOrClose(long connectionId, int templateId, byte[] message, Consumer<Throwable> onFailure) {
        isChangingState = false;
        try {
            handle(connectionId, templateId, message);
        } catch (RuntimeException | OutOfMemoryError e) {
            if (isChangingState && e instanceof OutOfMemoryError) {
                host.registrationGone("a request ran out of memory: cause=" + e);
            } else if (isChangingState && !(e instanceof WireFormatException)) {
                throw e;
            }
            host.reply(connectionId, new byte[0]);
            onFailure.accept(e);
        } finally {
            buffer.wrap(0, 0);
        }
    }

    /** Handles a message that starts with its SBE header; throws {@link WireFormatException} if it is malformed. */
    void handle(long connectionId, int templateId, byte[] message) {
        buffer.wrap(message);
        switch (templateId) {
            case AdminRequestDecoder.TEMPLATE_ID -> admin(connectionId, reader.adminRequest(buffer, 0, message.length));
            case InitProducerIdRequestDecoder.TEMPLATE_ID ->
                initProducerId(connectionId, reader.initProducerIdRequest(buffer, 0, message.length));
            case UpdateStatesRequestDecoder.TEMPLATE_ID ->
                updateStates(connectionId, reader.updateStatesRequest(buffer, 0, message.length));
            case DescribeBrokerRequestDecoder.TEMPLATE_ID ->
                describe(
                        connectionId,
                        reader.describeBrokerRequest(buffer, 0, message.length).correlationId());
            case GroupRequestDecoder.TEMPLATE_ID ->
                createGroupsTopic(
                        connectionId,
                        reader.groupRequest(buffer, 0, message.length).correlationId());
            case WitnessRequestDecoder.TEMPLATE_ID ->
                confirmFailure(connectionId, reader.witnessRequest(buffer, 0, message.length));
            default -> throw new WireFormatException("not a request for the conductor: templateId=" + templateId);
        }
    }

    private void admin(long connectionId, AdminRequestDecoder request) {
        final long correlationId = request.correlationId();
        // The lane has checked the rights of a forwarded principal.
        AdminCommand command = AdminCommand.decode(request).withPrincipal(null);
        if (command.operation() == AdminOperation.REPLICATION_THROTTLE.code()) {
            host.throttle(command, result -> reply(connectionId, correlationId, result));
        } else if (command.operation() == AdminOperation.DESCRIBE_DELETION.code()) {
            reply(connectionId, correlationId, host.deletion(command));
        } else {
            submit(connectionId, correlationId, command);
        }
    }

    private void submit(long connectionId, long correlationId, AdminCommand command) {
        ControllerRequest change;
        try {
            change = AdminCommands.toRequest(command, topicDefaults);
        } catch (IllegalArgumentException rejected) {
            reply(
                    connectionId,
                    correlationId,
                    AdminReply.of(ErrorCode.INVALID_REQUEST, String.valueOf(rejected.getMessage())));
            return;
        }
        long waitNs = Math.min(Math.max(0, command.timeoutMs()), ADMIN_WAIT_MAX_MS) * MILLISECOND_NS;
        isChangingState = true;
        boolean isController = host.admin(
                change, waitNs, result -> reply(connectionId, correlationId, AdminCommands.toReply(result, brokerId)));
        if (!isController) {
            reply(connectionId, correlationId, AdminCommands.toReply(null, brokerId));
        }
    }

    private void reply(long connectionId, long correlationId, AdminReply reply) {
        reply.encode(writer, correlationId);
        host.reply(connectionId, writer.copy());
    }

    /** Handles a cluster's first group request, which the client then repeats. */
    private void createGroupsTopic(long connectionId, long correlationId) {
        Consumer<@Nullable AdminResult> done = result -> {
            String outcome = result instanceof AdminResult.Done
                    ? "the groups topic was just created"
                    : AdminCommands.toReply(result, brokerId).message();
            GroupCodec.encode(
                    writer,
                    correlationId,
                    GroupReply.of(ErrorCode.NOT_COORDINATOR, "there is no coordinator yet: " + outcome));
            host.reply(connectionId, writer.copy());
        };
        isChangingState = true;
        if (!host.admin(new CreateGroupsTopic(topicDefaults.minIsr()), 0, done)) {
            done.accept(null);
        }
    }

    private void initProducerId(long connectionId, InitProducerIdRequestDecoder request) {
        long correlationId = request.correlationId();
        long previousId = request.previousProducerId();
        short previousEpoch = request.previousEpoch();
        if (previousId >= 0 && previousEpoch >= 0 && previousEpoch < PRODUCER_EPOCH_MAX) {
            // Producer ids are not shared, so the holder may bump its epoch.
            replyProducerId(connectionId, correlationId, previousId, (short) (previousEpoch + 1));
            return;
        }
        replyProducerId(connectionId, correlationId, host.nextProducerId(), (short) 0);
    }

    private void replyProducerId(long connectionId, long correlationId, long producerId, short epoch) {
        writer.initProducerIdReply()
                .correlationId(correlationId)
                .code(ErrorCode.NONE.code())
                .producerId(producerId)
                .producerEpoch(epoch)
                .message("");
        host.reply(connectionId, writer.copy());
    }

    private void updateStates(long connectionId, UpdateStatesRequestDecoder request) {
        long correlationId = request.correlationId();
        long epoch = request.controllerEpoch();
        ErrorCode code = ErrorCode.NONE;
        List<PartitionId> asked = new ArrayList<>();
        Map<PartitionId, PartitionState> handovers = new LinkedHashMap<>();
        if (epoch < host.controllerEpoch()) {
            code = ErrorCode.STALE_CONTROLLER_EPOCH;
        } else {
            int controller = request.controllerBroker();
            boolean isAll = request.full() == 1;
            try {
                List<StoredPartition> states = decode(request, asked, handovers);
                List<UUID> deleted = deleted(request);
                isChangingState = true;
                host.statesFromController(controller, epoch, states, deleted, isAll);
            } catch (MetadataFormatException broken) {
                code = ErrorCode.INVALID_REQUEST;
            }
        }
        // Logs that are not open yet are omitted; the controller retries.
        Map<PartitionId, List<LogEnd>> ends = new LinkedHashMap<>();
        asked.forEach(id -> host.logEnd(id).ifPresent(end -> ends.put(id, List.of(end))));
        handovers.forEach((id, state) -> ends.put(id, HandoverWire.encode(host.prepareHandover(id, state))));
        UpdateStatesReplyEncoder.LogEndsEncoder group = writer.updateStatesReply()
                .correlationId(correlationId)
                .code(code.code())
                .controllerEpoch(host.controllerEpoch())
                .logEndsCount(ends.values().stream().mapToInt(List::size).sum());
        ends.forEach((id, entries) -> entries.forEach(end -> group.next()
                .topicIdHigh(id.topicId().getMostSignificantBits())
                .topicIdLow(id.topicId().getLeastSignificantBits())
                .partition(id.partition())
                .lastEpoch(end.lastEpoch())
                .endOffset(end.offset())
                .highWatermark(end.highWatermark())));
        host.reply(connectionId, writer.copy());
    }

    /** Decodes the partition states, and collects the partitions whose log end or successors are requested. */
    private static List<StoredPartition> decode(
            UpdateStatesRequestDecoder request, List<PartitionId> asked, Map<PartitionId, PartitionState> handovers) {
        List<StoredPartition> states = new ArrayList<>();
        for (UpdateStatesRequestDecoder.StatesDecoder state : request.states()) {
            UUID topicId = new UUID(state.topicIdHigh(), state.topicIdLow());
            if (state.partition() < 0 || state.partition() >= TopicCreation.PARTITIONS_MAX) {
                throw new WireFormatException(
                        "partition out of range: message=UpdateStatesRequest, partition=" + state.partition());
            }
            PartitionId id = new PartitionId(topicId, state.partition());
            StateVersion version = new StateVersion(state.createRevision(), state.modRevision(), state.casToken());
            if (state.asksLogEnd() == 1) {
                asked.add(id);
            }
            String where = "UpdateStates/" + state.topicName() + "/" + id;
            byte[] topicJson = new byte[state.topicJsonLength()];
            state.getTopicJson(topicJson, 0, topicJson.length);
            byte[] stateJson = new byte[state.stateJsonLength()];
            state.getStateJson(stateJson, 0, stateJson.length);
            TopicState topic = MetadataJson.decodeTopic(where, topicJson);
            if (!topic.topicId().equals(topicId) || !TopicPartition.isValidTopic(topic.name())) {
                throw new WireFormatException("invalid topic name or id: message=UpdateStatesRequest, partition=" + id);
            }
            PartitionState decoded = MetadataJson.decodePartition(where, stateJson);
            if (state.asksLogEnd() == HandoverWire.ASKS_SUCCESSORS) {
                handovers.put(id, decoded);
            }
            states.add(new StoredPartition(
                    topic, id, decoded, version, MetadataJson.decodeOfflineReason(where, stateJson)));
        }
        return states;
    }

    /** Must be called after the states are decoded, because SBE groups are read in order. */
    private static List<UUID> deleted(UpdateStatesRequestDecoder request) {
        List<UUID> topicIds = new ArrayList<>();
        for (UpdateStatesRequestDecoder.DeletedDecoder deleted : request.deleted()) {
            topicIds.add(new UUID(deleted.topicIdHigh(), deleted.topicIdLow()));
        }
        return topicIds;
    }

    private void confirmFailure(long connectionId, WitnessRequestDecoder request) {
        long correlationId = request.correlationId();
        if (request.brokerId() < 0 || request.incarnation() < 0) {
            throw new WireFormatException("no such process: message=WitnessRequest, brokerId=" + request.brokerId()
                    + ", incarnation=" + request.incarnation());
        }
        Replica process = new Replica(request.brokerId(), request.incarnation());
        host.confirmFailure(process, isDead -> {
            writer.witnessReply()
                    .correlationId(correlationId)
                    .brokerId(process.broker())
                    .incarnation(process.incarnation())
                    .isDead((short) (isDead ? 1 : 0))
                    .unheardCount(0);
            host.reply(connectionId, writer.copy());
        });
    }

    private void describe(long connectionId, long correlationId) {
        Map<String, Long> counters = new TreeMap<>(host.counters());
        counters.put(Release.COUNTER_PREFIX + Release.CURRENT, 1L);
        DescribeBrokerReplyEncoder reply = writer.describeBrokerReply();
        DescribeBrokerReplyEncoder.CountersEncoder group = reply.correlationId(correlationId)
                .code(ErrorCode.NONE.code())
                .brokerId(brokerId)
                .incarnation(host.incarnation())
                .countersCount(counters.size());
        counters.forEach((name, value) -> group.next().value(value).name(name));
        reply.ensembleMembers(EnsembleText.encode(host.ensembleMembers()));
        host.reply(connectionId, writer.copy());
    }
}
