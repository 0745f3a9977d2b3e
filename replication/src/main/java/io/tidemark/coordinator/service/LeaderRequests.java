package io.tidemark.coordinator.service;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.transport.local.LocalLane;
import io.tidemark.transport.local.LocalTransport;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.PartitionLanes;
import io.tidemark.wire.Role;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import io.tidemark.wire.sbe.MessageHeaderDecoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Sends a lane's own requests to the leaders of partitions, with the broker's rights, and repeats them until they are
 * done. This broker is reached in process. Replies are handled in {@link #onTime}, where a service may append. Owned by
 * the lane.
 */
final class LeaderRequests {
    private static final long SCAN_NS = 20_000_000L;
    private static final long PAUSE_MAX_NS = 500_000_000L;
    private static final long TIMEOUT_NS = 10_000_000_000L;

    /** A broker reads all metadata several times meanwhile. Most deleted topics are known as such at once. */
    private static final long MISSING_NS_MAX = 120_000_000_000L;

    private static final int IN_FLIGHT_MAX = 512;
    private static final int CORRELATION_ID_INDEX = MessageHeaderDecoder.ENCODED_LENGTH;
    private static final int CODE_INDEX = CORRELATION_ID_INDEX + Long.BYTES;

    /** A request to the leader of a partition. */
    interface Request {
        PartitionId partition();

        /** Returns false to drop the request. */
        boolean isWanted();

        void encode(MessageWriter writer, long correlationId);

        /** Takes what is needed of the reply besides its code. The frame is valid only during the call. */
        default void decode(Frame reply) {}

        /** Returns false to repeat the request. */
        boolean onReply(ErrorCode code);

        /** Ends the request, because its topic no longer exists. */
        void onDeleted();
    }

    private static final class Call {
        private final Request request;
        private @Nullable Link link;
        private @Nullable ErrorCode code;
        private long dueNs;
        private long pauseNs = SCAN_NS;
        private long missingSinceNs = Long.MAX_VALUE;

        Call(Request request) {
            this.request = request;
        }
    }

    private record Target(String host, int port, int lane) {}

    private final LaneContext context;
    private final LocalTransport transport;
    private final LongSupplier clock;
    private final MessageWriter writer = new MessageWriter();
    private final Map<Target, Link> links = new LinkedHashMap<>();
    private final Map<Long, Call> inFlight = new LinkedHashMap<>();
    private final ArrayDeque<Call> replied = new ArrayDeque<>();
    private final ArrayDeque<Call> ready = new ArrayDeque<>();
    private final List<Call> paused = new ArrayList<>();
    private long correlationIds;
    private long scanAtNs = Long.MAX_VALUE;

    LeaderRequests(LaneContext context, Transport network, List<? extends LocalLane> lanes, LongSupplier clock) {
        this.context = context;
        this.transport = new LocalTransport(network, "", 0, lanes);
        this.clock = clock;
    }

    /** Queues a request for the next {@link #flush}. */
    void add(Request request) {
        ready.add(new Call(request));
    }

    int poll() {
        return transport.pollLocal();
    }

    long deadlineNs() {
        return replied.isEmpty() && !maySend() ? scanAtNs : clock.getAsLong();
    }

    private boolean maySend() {
        return !ready.isEmpty() && inFlight.size() < IN_FLIGHT_MAX;
    }

    /** Each call stays in its queue until it is in the next, so that a lack of memory loses none. */
    int onTime(long nowNs) {
        int work = replied.size();
        while (!replied.isEmpty()) {
            Call call = replied.getFirst();
            if (call.request.isWanted() && !call.request.onReply(Objects.requireNonNull(call.code))) {
                pause(call);
            }
            replied.removeFirst();
        }
        if (nowNs >= scanAtNs) {
            scan(nowNs);
        }
        while (maySend() && isDeleted(ready.getFirst(), nowNs)) {
            Request request = ready.getFirst().request;
            if (request.isWanted()) {
                request.onDeleted();
            }
            ready.removeFirst();
        }
        return work;
    }

    private void scan(long nowNs) {
        for (Map.Entry<Long, Call> sent : List.copyOf(inFlight.entrySet())) {
            Call call = sent.getValue();
            Link link = Objects.requireNonNull(call.link);
            if (nowNs >= call.dueNs) {
                link.connection.close();
            }
            if (link.isClosed || nowNs >= call.dueNs || !link.target.equals(leaderOf(call.request.partition()))) {
                pause(call);
                inFlight.remove(sent.getKey());
            }
        }
        List.copyOf(links.values()).stream()
                .filter(link -> !link.isAccepted && nowNs >= link.deadlineNs)
                .forEach(link -> link.connection.close());
        paused.removeIf(call -> nowNs >= call.dueNs && ready.add(call));
        scanAtNs = paused.isEmpty() && inFlight.isEmpty() ? Long.MAX_VALUE : nowNs + SCAN_NS;
    }

    private void pause(Call call) {
        call.dueNs = clock.getAsLong() + call.pauseNs;
        call.pauseNs = Math.min(PAUSE_MAX_NS, call.pauseNs + SCAN_NS);
        paused.add(call);
        scanAtNs = Math.min(scanAtNs, clock.getAsLong() + SCAN_NS);
    }

    private boolean isDeleted(Call call, long nowNs) {
        ClusterImage image = context.image().get();
        UUID topicId = call.request.partition().topicId();
        if (image.topic(topicId).isPresent() || image.mayLackTopics()) {
            call.missingSinceNs = Long.MAX_VALUE;
            return image.isDeleted(topicId);
        }
        call.missingSinceNs = Math.min(call.missingSinceNs, nowNs);
        return image.isDeleted(topicId) || nowNs - call.missingSinceNs >= MISSING_NS_MAX;
    }

    /** Sends the requests that are due. Calls none of them back. */
    void flush() {
        if (!maySend()) {
            return;
        }
        long nowNs = clock.getAsLong();
        while (maySend() && !isDeleted(ready.getFirst(), nowNs)) {
            if (ready.getFirst().request.isWanted()) {
                send(ready.getFirst(), nowNs);
            }
            ready.removeFirst();
        }
        List.copyOf(links.values()).stream().filter(link -> link.isAccepted).forEach(link -> link.connection.flush());
    }

    private void send(Call call, long nowNs) {
        Target target = leaderOf(call.request.partition());
        Link link = target == null ? null : links.computeIfAbsent(target, Link::new);
        call.link = link;
        if (link == null || !link.isAccepted) {
            pause(call);
            return;
        }
        call.dueNs = nowNs + TIMEOUT_NS;
        call.request.encode(writer, ++correlationIds);
        inFlight.put(correlationIds, call);
        scanAtNs = Math.min(scanAtNs, nowNs + SCAN_NS);
        link.connection.send(writer.buffer(), 0, writer.length());
    }

    /** Returns null if the partition has no registered leader. */
    private @Nullable Target leaderOf(PartitionId id) {
        ClusterImage image = context.image().get();
        BrokerRegistration leader = image.partition(id)
                .map(known -> image.brokers().get(known.state().leader().broker()))
                .orElse(null);
        if (leader == null) {
            return null;
        }
        UUID topicId = id.topicId();
        int lane = PartitionLanes.laneOf(
                topicId.getMostSignificantBits(), topicId.getLeastSignificantBits(), id.partition(), leader.lanes());
        return leader.broker() == context.config().brokerId()
                ? new Target("", 0, lane)
                : new Target(leader.host(), leader.port(), lane);
    }

    void close() {
        List.copyOf(links.values()).forEach(link -> link.connection.close());
        transport.pollLocal();
        inFlight.clear();
        replied.clear();
        ready.clear();
        paused.clear();
        scanAtNs = Long.MAX_VALUE;
    }

    private final class Link implements ConnectionHandler {
        private final Target target;
        private final Connection connection;
        private final long deadlineNs = clock.getAsLong() + TIMEOUT_NS;
        private boolean isAccepted;
        private boolean isClosed;

        Link(Target target) {
            this.target = target;
            this.connection = transport.connect(target.host, target.port, TIMEOUT_NS, this);
        }

        @Override
        public void onOpen(Connection opened) {
            writer.hello()
                    .protocolVersion(FrameDescriptor.PROTOCOL_VERSION)
                    .role((short) Role.CLIENT.code())
                    .lane(target.lane)
                    .brokerId(-1)
                    .incarnation(-1)
                    .controllerEpoch(-1)
                    .clusterId(context.image().get().clusterId());
            opened.send(writer.buffer(), 0, writer.length());
            opened.flush();
        }

        @Override
        public void onFrame(Connection from, Frame frame) {
            DirectBuffer buffer = frame.buffer();
            if (frame.templateId() == HelloReplyDecoder.TEMPLATE_ID) {
                HelloReplyDecoder reply =
                        new MessageReader().helloReply(buffer, frame.headerIndex(), frame.headerLength());
                // A broker that rejects the Hello closes the connection.
                isAccepted = reply.code() == ErrorCode.NONE.code();
                paused.removeIf(call -> isAccepted && equals(call.link) && ready.add(call));
            } else if (frame.headerLength() < CODE_INDEX + Short.BYTES) {
                throw new WireFormatException("not a reply: templateId=" + frame.templateId());
            } else {
                long id = buffer.getLong(frame.headerIndex() + CORRELATION_ID_INDEX, FrameDescriptor.BYTE_ORDER);
                Call call = inFlight.get(id);
                if (call != null) {
                    call.request.decode(frame);
                    call.code =
                            ErrorCode.of(buffer.getShort(frame.headerIndex() + CODE_INDEX, FrameDescriptor.BYTE_ORDER));
                    replied.add(call);
                    inFlight.remove(id);
                }
            }
        }

        @Override
        public void onReadComplete(Connection from) {}

        @Override
        public void onWritable(Connection from) {}

        @Override
        public void onClosed(Connection closed, @Nullable Throwable cause) {
            isAccepted = false;
            isClosed = true;
            links.remove(target, this);
        }
    }
}
