package io.tidemark.conductor.cluster;

import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import io.tidemark.partition.Successors;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import io.tidemark.wire.sbe.HelloReplyEncoder;
import io.tidemark.wire.sbe.UpdateStatesReplyDecoder;
import io.tidemark.wire.sbe.UpdateStatesReplyEncoder;
import io.tidemark.wire.sbe.UpdateStatesRequestEncoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The controller's connection to one broker, with one request in flight. It tracks only which partitions have changed
 * and sends the latest state of each, so memory is bounded by the partition count. Every new connection starts with a
 * full update.
 */
public final class BrokerLink implements ConnectionHandler {
    /** Partition states per request; keeps a request far below the frame limit. */
    public static final int RECORDS_MAX = 500;

    /** Deletions per request. All deletions are sent before any state. */
    public static final int DELETIONS_MAX = 5_000;

    /** The connect and request timeout. */
    public static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    /** The interval of empty updates, which keep a broker from reading all metadata from the store. */
    public static final long HEARTBEAT_NS = TimeUnit.SECONDS.toNanos(10);

    /** The controller term that owns the links. */
    public interface Context {
        Transport transport();

        Handshakes handshakes();

        ClusterView view();

        int brokerId();

        long controllerEpoch();

        /** A broker has seen a later controller. */
        void superseded(long epoch);

        /** The connection with a broker broke or could not be made. */
        void linkLost(int broker, long incarnation);

        /** A broker has acknowledged these states and deletions. */
        void acknowledged(int broker, List<StoredPartition> partitions, List<UUID> deleted);

        void logEnd(PartitionId id, Replica replica, LogEnd end);

        /** Receives the reply to {@link BrokerLink#askSuccessors}. */
        default void successors(PartitionId id, Successors successors) {}
    }

    private final Context context;
    private final BrokerRegistration broker;
    private final Backoff backoff;
    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private final Set<PartitionId> changed = new LinkedHashSet<>();
    private final Set<UUID> deletions = new LinkedHashSet<>();
    private final Set<PartitionId> asked = new HashSet<>();
    private final Set<PartitionId> handovers = new HashSet<>();
    private final List<StoredPartition> sentHandovers = new ArrayList<>();
    private List<StoredPartition> sent = List.of();
    private List<UUID> sentDeletions = List.of();
    private @Nullable Connection connection;
    private boolean isReady;
    private boolean isFull;
    private boolean isInFlight;
    private boolean isClosed;
    private long correlationId;
    private long deadlineNs;
    private long sentNs;
    private long nowNs;

    public BrokerLink(Context context, BrokerRegistration broker, Backoff backoff, long nowNs) {
        this.context = context;
        this.broker = broker;
        this.backoff = backoff;
        this.deadlineNs = nowNs;
        this.nowNs = nowNs;
    }

    public BrokerRegistration broker() {
        return broker;
    }

    public void publish(PartitionId id) {
        changed.add(id);
    }

    /** Requests the partition's log end once, with the next update. */
    public void askLogEnd(PartitionId id) {
        asked.add(id);
        changed.add(id);
    }

    /** Asks the partition's leader once to prepare a handover, with the next update. */
    public void askSuccessors(PartitionId id) {
        handovers.add(id);
        changed.add(id);
    }

    public void publishDeletion(UUID topicId) {
        deletions.add(topicId);
    }

    public int tick(long now) {
        nowNs = now;
        if (isClosed) {
            return 0;
        }
        Connection current = connection;
        if (current == null) {
            if (deadlineNs - now > 0) {
                return 0;
            }
            deadlineNs = now + TIMEOUT_NS;
            connection = context.transport().connect(broker.host(), broker.port(), TIMEOUT_NS, this);
            return 1;
        }
        if ((isInFlight || !isReady) && deadlineNs - now <= 0) {
            drop(current);
            return 1;
        }
        boolean isDue = !changed.isEmpty() || !deletions.isEmpty() || now - sentNs >= HEARTBEAT_NS;
        return isReady && !isInFlight && isDue ? send(current) : 0;
    }

    public void close() {
        isClosed = true;
        Connection current = connection;
        if (current != null) {
            drop(current);
        }
    }

    private int send(Connection to) {
        List<UUID> gone = deletions.stream().limit(DELETIONS_MAX).toList();
        gone.forEach(deletions::remove);
        List<StoredPartition> batch = new ArrayList<>();
        for (Iterator<PartitionId> all = changed.iterator();
                all.hasNext() && batch.size() < RECORDS_MAX && deletions.isEmpty(); ) {
            PartitionId id = all.next();
            StoredPartition partition = context.view().partition(id);
            all.remove();
            if (partition != null) {
                batch.add(partition);
            } else {
                handovers.remove(id);
            }
        }
        sentHandovers.clear();
        UpdateStatesRequestEncoder request = writer.updateStatesRequest()
                .correlationId(++correlationId)
                .controllerBroker(context.brokerId())
                .controllerEpoch(context.controllerEpoch())
                .full((short) (isFull && changed.isEmpty() ? 1 : 0));
        UpdateStatesRequestEncoder.StatesEncoder states = request.statesCount(batch.size());
        for (StoredPartition partition : batch) {
            // The topic may have changed since the state was written.
            TopicState newest = context.view().topic(partition.id().topicId());
            byte[] topicJson = MetadataJson.encode(newest == null ? partition.topic() : newest);
            byte[] stateJson =
                    MetadataJson.encode(partition.state(), context.view().finding(partition.id()));
            states.next()
                    .topicIdHigh(partition.id().topicId().getMostSignificantBits())
                    .topicIdLow(partition.id().topicId().getLeastSignificantBits())
                    .partition(partition.id().partition())
                    .createRevision(partition.version().createRevision())
                    .modRevision(partition.version().modRevision())
                    .casToken(partition.version().casToken())
                    .asksLogEnd(question(partition))
                    .topicName(partition.topic().name())
                    .putTopicJson(topicJson, 0, topicJson.length)
                    .putStateJson(stateJson, 0, stateJson.length);
        }
        UpdateStatesRequestEncoder.DeletedEncoder deleted = request.deletedCount(gone.size());
        for (UUID topicId : gone) {
            deleted.next().topicIdHigh(topicId.getMostSignificantBits()).topicIdLow(topicId.getLeastSignificantBits());
        }
        isFull &= !changed.isEmpty();
        isInFlight = true;
        sent = batch;
        sentDeletions = gone;
        sentNs = nowNs;
        deadlineNs = nowNs + TIMEOUT_NS;
        to.send(writer.buffer(), 0, writer.length());
        to.flush();
        return 1;
    }

    /** Returns the value of {@code asksLogEnd}. The controller repeats a request that had to make way for another. */
    private short question(StoredPartition partition) {
        boolean asksLogEnd = asked.remove(partition.id());
        if (handovers.remove(partition.id())
                && !asksLogEnd
                && partition.state().leader().broker() == broker.broker()) {
            sentHandovers.add(partition);
            return HandoverWire.ASKS_SUCCESSORS;
        }
        return (short) (asksLogEnd ? 1 : 0);
    }

    private void drop(Connection current) {
        connection = null;
        isReady = false;
        isInFlight = false;
        deadlineNs = nowNs + backoff.nextNs();
        current.close();
    }

    @Override
    public void onOpen(Connection opened) {
        context.handshakes().encode(writer, Role.CONTROLLER, context.controllerEpoch());
        opened.send(writer.buffer(), 0, writer.length());
        opened.flush();
    }

    @Override
    public void onFrame(Connection from, Frame frame) {
        if (from != connection) {
            return;
        }
        if (frame.templateId() == HelloReplyEncoder.TEMPLATE_ID) {
            HelloReplyDecoder reply = reader.helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            handshakeDone(from, ErrorCode.of(reply.code()), reply.incarnation());
        } else if (frame.templateId() == UpdateStatesReplyEncoder.TEMPLATE_ID) {
            UpdateStatesReplyDecoder reply =
                    reader.updateStatesReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            replied(from, ErrorCode.of(reply.code()), reply.controllerEpoch());
            onLogEnds(reply);
        } else {
            drop(from);
        }
    }

    private void onLogEnds(UpdateStatesReplyDecoder reply) {
        Map<PartitionId, List<LogEnd>> successors = new HashMap<>();
        for (UpdateStatesReplyDecoder.LogEndsDecoder entry : reply.logEnds()) {
            PartitionId id = new PartitionId(new UUID(entry.topicIdHigh(), entry.topicIdLow()), entry.partition());
            LogEnd end = new LogEnd(entry.lastEpoch(), entry.endOffset(), entry.highWatermark());
            if (HandoverWire.isSuccessor(end)) {
                successors.computeIfAbsent(id, none -> new ArrayList<>()).add(end);
            } else {
                context.logEnd(id, new Replica(broker.broker(), broker.incarnation()), end);
            }
        }
        if (reply.code() == ErrorCode.NONE.code()) {
            for (StoredPartition partition : sentHandovers) {
                List<LogEnd> entries = successors.getOrDefault(partition.id(), List.of());
                context.successors(partition.id(), HandoverWire.decode(partition.state(), entries));
            }
        }
        sentHandovers.clear();
    }

    private void handshakeDone(Connection from, ErrorCode code, long incarnation) {
        if (code != ErrorCode.NONE || incarnation != broker.incarnation()) {
            // Not the registered incarnation. Retry until the registration changes.
            from.skipAddress();
            drop(from);
            return;
        }
        backoff.reset();
        isReady = true;
        isFull = true;
        deletions.addAll(context.view().deleted());
        changed.addAll(context.view().partitions());
        send(from);
    }

    private void replied(Connection from, ErrorCode code, long epoch) {
        isInFlight = false;
        if (code == ErrorCode.STALE_CONTROLLER_EPOCH) {
            context.superseded(epoch);
        } else if (code != ErrorCode.NONE) {
            drop(from);
        } else {
            context.acknowledged(broker.broker(), sent, sentDeletions);
        }
        sent = List.of();
        sentDeletions = List.of();
    }

    @Override
    public void onReadComplete(Connection from) {
        // Requests are flushed as they are sent.
    }

    @Override
    public void onWritable(Connection to) {
        // One request is outstanding at a time, so nothing piles up.
    }

    @Override
    public void onClosed(Connection closed, @Nullable Throwable cause) {
        if (closed == connection) {
            connection = null;
            isReady = false;
            isInFlight = false;
            deadlineNs = nowNs + backoff.nextNs();
            context.linkLost(broker.broker(), broker.incarnation());
        }
    }
}
