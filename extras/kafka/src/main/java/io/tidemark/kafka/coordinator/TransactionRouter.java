package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.broker.GroupsPartitions;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.coordinator.LatestConnections.Purpose;
import io.tidemark.kafka.coordinator.LatestConnections.Verdict;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sends the requests of Kafka's transactional producers to coordinators, unless they are denied or late. */
public final class TransactionRouter {
    private static final long FORWARD_TIMEOUT_MS = 6_000;

    /** The end of an abandoned connection arrives with its last request, or a retransmission later. */
    private static final long CLOSE_WAIT_MS = 250;

    private static final int ENTRIES_PER_CONNECTION = 3;
    private static final int ENTRIES_MIN = 1024;

    private final BrokerView broker;
    private final GroupRouter router;
    private final LatestConnections connections;

    public TransactionRouter(BrokerView broker, GroupRouter router) {
        this.broker = broker;
        this.router = router;
        this.connections = new LatestConnections(
                ENTRIES_MIN + (long) ENTRIES_PER_CONNECTION * broker.config().connectionsMax());
    }

    public static TransactionRef producer(long producerId, short epoch) {
        return producerId < 0 ? TransactionRef.NONE : new TransactionRef(producerId, epoch, TransactionRef.ANY);
    }

    /** Returns the denial if the client may not use the transactional id, or null. */
    public static @Nullable String deny(KafkaCall call, String id) {
        return call.session().check(Right.WRITE, ResourceType.TRANSACTION, id);
    }

    void init(KafkaCall call, TransactionRequest.Init init, Consumer<GroupReply> onReply) {
        int epoch = GroupsPartitions.leaderEpoch(broker.image(), init.groupsPartition());
        router.send(call, init, reply -> {
            if (reply.code() == ErrorCode.NONE) {
                connections.put(
                        reply.transaction().ref().producerId(),
                        Purpose.COORDINATOR,
                        call.age().number(),
                        epoch);
            }
            onReply.accept(reply);
        });
    }

    /** Sends an authorized request to this broker's coordinator. A late one closes the connection instead. */
    void send(KafkaCall call, TransactionRequest request, Consumer<GroupReply> onReply) {
        admit(call, request, Purpose.COORDINATOR, onReply, false);
    }

    /**
     * Asks the coordinator for the number of the open transaction, with which a leader recognizes a late batch. A late
     * request closes the connection instead. The request must be authorized.
     */
    public void verify(KafkaCall call, TransactionRequest.Verify verify, Consumer<GroupReply> onReply) {
        admit(call, verify, verify.consumerGroup().isEmpty() ? Purpose.RECORDS : Purpose.OFFSETS, onReply, false);
    }

    /**
     * A client closes a connection before it repeats a request elsewhere. If the connection may have been abandoned,
     * the request therefore waits for a moment, and is dropped with the connection if that closes.
     */
    private void admit(
            KafkaCall call,
            TransactionRequest request,
            Purpose purpose,
            Consumer<GroupReply> onReply,
            boolean hasWaited) {
        long producerId = request.transaction().producerId();
        int partition = purpose == Purpose.OFFSETS
                ? GroupsTopic.partitionOf(request.consumerGroup())
                : request.groupsPartition();
        // Records have sequence numbers, so that one from before a change of the leader is a known duplicate.
        int epoch = purpose == Purpose.RECORDS ? 0 : GroupsPartitions.leaderEpoch(broker.image(), partition);
        boolean isOlder = purpose != Purpose.RECORDS && call.age().predates(partition, epoch);
        Verdict verdict = connections.judge(producerId, purpose, call.age().number(), epoch, isOlder);
        if (verdict == Verdict.REPLACED) {
            call.session().disconnect();
        } else if (verdict == Verdict.UNSURE && !hasWaited) {
            call.session().schedule(CLOSE_WAIT_MS, () -> admit(call, request, purpose, onReply, true));
        } else if (verdict == Verdict.UNSURE && !call.session().isReading()) {
            onReply.accept(GroupReply.of(
                    ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "the connection may have closed behind other requests"));
        } else {
            connections.put(producerId, purpose, call.age().number(), epoch);
            if (purpose == Purpose.COORDINATOR) {
                router.send(call, request, onReply);
            } else {
                forward(call, request, onReply);
            }
        }
    }

    /** Sends an authorized request to its coordinator on any broker. */
    void forward(KafkaCall call, TransactionRequest request, Consumer<GroupReply> onReply) {
        ClusterImage image = broker.image();
        TopicState topic = GroupsPartitions.topic(image).orElse(null);
        BrokerRegistration leader = image.brokers().get(GroupsPartitions.leader(image, request.groupsPartition()));
        if (topic == null
                || leader == null
                || leader.broker() == broker.config().brokerId()) {
            router.send(call, request, onReply);
            return;
        }
        GroupCodec.encode(broker.writer(), 0, request);
        call.session()
                .sendAsBroker(
                        leader,
                        BrokerView.laneOn(leader, new PartitionId(topic.topicId(), request.groupsPartition())),
                        broker.writer(),
                        FORWARD_TIMEOUT_MS,
                        frame -> onReply.accept(router.decode(frame)),
                        () -> onReply.accept(GroupReply.of(
                                ErrorCode.COORDINATOR_NOT_AVAILABLE,
                                "no reply from the coordinator: brokerId=" + leader.broker())));
    }
}
