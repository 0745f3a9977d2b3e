package io.tidemark.kafka;

import io.tidemark.image.BrokerRegistration;
import io.tidemark.image.ClusterImage;
import io.tidemark.image.TopicState;
import io.tidemark.kafka.LatestConnections.Purpose;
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
final class TransactionRouter {
    private static final long FORWARD_TIMEOUT_MS = 6_000;
    private static final int ENTRIES_PER_CONNECTION = 3;
    private static final int ENTRIES_MIN = 1024;

    private final BrokerView broker;
    private final GroupRouter router;
    private final LatestConnections connections;

    TransactionRouter(BrokerView broker, GroupRouter router) {
        this.broker = broker;
        this.router = router;
        this.connections = new LatestConnections(
                ENTRIES_MIN + (long) ENTRIES_PER_CONNECTION * broker.config().connectionsMax());
    }

    static TransactionRef producer(long producerId, short epoch) {
        return producerId < 0 ? TransactionRef.NONE : new TransactionRef(producerId, epoch, TransactionRef.ANY);
    }

    /** Returns the denial if the client may not use the transactional id, or null. */
    static @Nullable String deny(KafkaCall call, String id) {
        return call.session().check(Right.WRITE, ResourceType.TRANSACTION, id);
    }

    void init(KafkaCall call, TransactionRequest.Init init, Consumer<GroupReply> onReply) {
        int epoch = GroupRouter.leaderEpoch(broker.image(), init.groupsPartition());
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
        if (admit(call, request.transaction().producerId(), Purpose.COORDINATOR, request.groupsPartition())) {
            router.send(call, request, onReply);
        }
    }

    /**
     * Asks the coordinator for the number of the open transaction, with which a leader recognizes a late batch. A late
     * request closes the connection instead. The request must be authorized.
     */
    void verify(KafkaCall call, TransactionRequest.Verify verify, Consumer<GroupReply> onReply) {
        String group = verify.consumerGroup();
        Purpose purpose = group.isEmpty() ? Purpose.RECORDS : Purpose.OFFSETS;
        if (admit(call, verify.transaction().producerId(), purpose, GroupsTopic.partitionOf(group))) {
            forward(call, verify, onReply);
        }
    }

    /** Records have sequence numbers, so that one from before a change of the leader is a known duplicate. */
    private boolean admit(KafkaCall call, long producerId, Purpose purpose, int groupsPartition) {
        int epoch = purpose == Purpose.RECORDS ? 0 : GroupRouter.leaderEpoch(broker.image(), groupsPartition);
        boolean isOlder = purpose != Purpose.RECORDS && call.age().predates(groupsPartition, epoch);
        boolean isAccepted = connections.accept(producerId, purpose, call.age().number(), epoch, isOlder);
        if (!isAccepted) {
            call.session().disconnect();
        }
        return isAccepted;
    }

    /** Sends an authorized request to its coordinator on any broker. */
    void forward(KafkaCall call, TransactionRequest request, Consumer<GroupReply> onReply) {
        ClusterImage image = broker.image();
        TopicState topic = GroupRouter.groupsTopic(image).orElse(null);
        BrokerRegistration leader = image.brokers().get(GroupRouter.leader(image, request.groupsPartition()));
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
