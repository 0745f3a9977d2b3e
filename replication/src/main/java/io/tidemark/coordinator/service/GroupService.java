package io.tidemark.coordinator.service;

import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.log.TransactionMarker;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.TransactionTable;
import io.tidemark.pipeline.connection.ServiceClient;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneService;
import io.tidemark.pipeline.context.LedReplica;
import io.tidemark.security.internal.Caller;
import io.tidemark.transport.Frame;
import io.tidemark.transport.local.LocalLane;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupReply.Location;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.PartitionLanes;
import io.tidemark.wire.TransactionRequest;
import io.tidemark.wire.sbe.GroupRequestDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the requests of groups and transactions to the lane's coordinators, and redirects the others. Coordinators run
 * between batches, so that their appends can pass through the stages like any other. Owned by the lane.
 */
public final class GroupService implements LaneService {
    private final LaneContext context;
    private final Shared shared;
    private final HangingTransactions hanging;
    private final ConsumedRetention consumed;
    private final GroupBatchMemory batchMemory = new GroupBatchMemory();
    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private final List<GroupPartition> led = new ArrayList<>();

    /** What the coordinators of one lane share. */
    record Shared(
            LaneContext context,
            GroupSettings settings,
            LongSupplier clock,
            GroupWarnings warnings,
            LeaderRequests requests) {}

    private GroupService(Shared shared, LedReplicas replicas) {
        this.shared = shared;
        this.context = shared.context;
        this.hanging = new HangingTransactions(context, shared.requests);
        this.consumed = new ConsumedRetention(shared, replicas);
    }

    /**
     * Returns a factory whose services share the settings and their memory. The lanes may be added to the list later.
     */
    public static LaneService.Factory factory(GroupSettings settings, List<? extends LocalLane> lanes) {
        return (context, transport, clock, replicas) -> new GroupService(
                new Shared(
                        context,
                        settings,
                        clock,
                        new GroupWarnings(context.config().brokerId(), clock),
                        new LeaderRequests(context, transport, lanes, clock)),
                replicas);
    }

    @Override
    public int templateId() {
        return GroupRequestDecoder.TEMPLATE_ID;
    }

    @Override
    public void onLeading(LedReplica replica) {
        if (GroupsTopic.hasId(replica.id().topicId())) {
            GroupPartitionLog log = new GroupPartitionLog(replica, context, batchMemory);
            led.add(new GroupPartition(shared, replica, log));
        }
    }

    @Override
    public void onMarker(PartitionId partition, TransactionMarker marker) {
        for (GroupPartition coordinator : led) {
            if (GroupsTopic.hasId(partition.topicId()) && coordinator.number() == partition.partition()) {
                coordinator.onMarker(marker);
            }
        }
    }

    @Override
    public void onLongTransaction(PartitionId partition, TransactionTable.Producer open) {
        hanging.check(partition, open, null);
    }

    @Override
    public void abortPinning(PartitionId partition, TransactionTable.Producer open, Runnable onDecided) {
        hanging.check(partition, open, onDecided);
    }

    @Override
    public int poll() {
        return shared.requests.poll();
    }

    /** Returns false if the request must go to this broker's controller, which creates the groups topic. */
    @Override
    public boolean onRequest(ServiceClient source, Frame frame) {
        GroupRequestDecoder message = reader.groupRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        GroupRequest request = GroupCodec.decode(message);
        Caller caller = source.caller();
        String denial = caller == null || request == null
                ? null
                : GroupAuthorization.check(caller, request, context.image().get());
        GroupAuthorization.PartialCommit partial = caller == null || request == null || denial == null
                ? null
                : GroupAuthorization.remainder(
                        caller, request, denial, context.image().get());
        String noRoom = request instanceof GroupRequest.Heartbeat ? null : source.rejectWait();
        GroupReply reply;
        if (request == null || request.groupsPartition() < 0 || request.groupsPartition() >= GroupsTopic.PARTITIONS) {
            reply = GroupReply.of(
                    ErrorCode.INVALID_REQUEST,
                    "unknown group operation or partition: operation=" + message.operation() + ", groupsPartition="
                            + message.groupsPartition());
        } else if (denial != null && partial == null) {
            reply = GroupReply.of(ErrorCode.AUTHORIZATION_FAILED, denial);
        } else if (noRoom != null || source.isOverfull()) {
            reply = GroupReply.of(ErrorCode.BACK_PRESSURE, noRoom == null ? ErrorCode.BACK_PRESSURE.text() : noRoom);
        } else {
            for (GroupPartition partition : led) {
                if (partition.number() == request.groupsPartition() && partition.isLeading() && !request.isFind()) {
                    partition.enqueue(new GroupExchange(request, partial, source, message, writer));
                    return true;
                }
            }
            reply = redirect(request);
            if (reply == null
                    && (request instanceof TransactionRequest.ListTransactions
                            || (caller != null && request instanceof GroupRequest.ListGroups))) {
                // Listing needs no right, so it must not create the groups topic.
                reply = GroupReply.OK;
            }
        }
        if (reply != null) {
            GroupCodec.encode(writer, message.correlationId(), reply);
            source.send(writer.buffer(), 0, writer.length());
        }
        return reply != null;
    }

    static @Nullable TopicState groupsTopic(ClusterImage image) {
        return image.topic(GroupsTopic.NAME)
                .filter(TopicState::isInternal)
                .or(() -> image.topics().stream().filter(TopicState::isInternal).findFirst())
                .orElse(null);
    }

    private @Nullable GroupReply redirect(GroupRequest request) {
        ClusterImage image = context.image().get();
        int self = context.config().brokerId();
        TopicState topic = groupsTopic(image);
        if (topic == null) {
            return image.controllerBroker() == self
                    ? null
                    : GroupReply.of(ErrorCode.NOT_COORDINATOR, "the groups topic is not known yet: brokerId=" + self)
                            .withCoordinator(locate(image, image.controllerBroker(), null));
        }
        PartitionId id = new PartitionId(topic.topicId(), request.groupsPartition());
        int leader = image.partition(id)
                .map(known -> known.state().leader().broker())
                .orElse(-1);
        Location location = locate(image, leader, id);
        if (request.isFind() && !location.equals(Location.UNKNOWN)) {
            return GroupReply.OK.withCoordinator(location);
        }
        // A fenced broker's metadata may still name it, and must not keep the client from asking others.
        boolean isHere = leader == self && location.lane() == context.config().lane();
        String reason = image.offlineReasons().get(id);
        String what = location.equals(Location.UNKNOWN) ? "the coordinator is offline" : "not the coordinator";
        return GroupReply.of(
                        ErrorCode.NOT_COORDINATOR,
                        what + ": partition=" + topic.name() + "-" + id.partition() + ", leader=" + leader
                                + ", brokerId=" + self + (reason == null ? "" : "; " + reason))
                .withCoordinator(isHere ? Location.UNKNOWN : location);
    }

    /** Returns a broker's address with the partition's lane, or with lane 0 if no partition is given. */
    static Location locate(ClusterImage image, int brokerId, @Nullable PartitionId id) {
        BrokerRegistration broker = image.brokers().get(brokerId);
        if (broker == null) {
            return Location.UNKNOWN;
        }
        int laneIndex = id == null
                ? 0
                : PartitionLanes.laneOf(
                        GroupsTopic.ID_HIGH, id.topicId().getLeastSignificantBits(), id.partition(), broker.lanes());
        return new Location(brokerId, broker.host(), broker.port(), laneIndex);
    }

    /** Closes the coordinators whose epoch has ended, and runs the others. */
    @Override
    public void beforeProgress() {
        for (int i = 0; i < led.size(); ) {
            if (led.get(i).isLeading()) {
                led.get(i++).handleQueued();
            } else {
                led.remove(i).close();
            }
        }
    }

    /** Relies on {@link #beforeProgress}, because a former leader's high watermark proves nothing. */
    @Override
    public void afterProgress() {
        for (int i = 0; i < led.size(); i++) {
            led.get(i).sendCommitted();
        }
        shared.requests.flush();
    }

    @Override
    public int onTime(long nowNs) {
        int work = shared.requests.onTime(nowNs);
        consumed.onTime(nowNs);
        for (int i = 0; i < led.size(); i++) {
            GroupPartition partition = led.get(i);
            if (partition.isLeading() && nowNs >= partition.deadlineNs()) {
                partition.onTime(nowNs);
                work++;
            }
        }
        return work;
    }

    @Override
    public long deadlineNs() {
        long deadlineNs = Math.min(shared.requests.deadlineNs(), consumed.deadlineNs());
        for (int i = 0; i < led.size(); i++) {
            deadlineNs = Math.min(deadlineNs, led.get(i).deadlineNs());
        }
        return deadlineNs;
    }

    @Override
    public void close() {
        led.forEach(GroupPartition::close);
        led.clear();
        shared.requests.close();
    }
}
