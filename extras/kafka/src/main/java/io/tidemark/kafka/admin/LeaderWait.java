package io.tidemark.kafka.admin;

import static io.tidemark.kafka.call.PartitionRequests.UNSET;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.PartitionRequests;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.OffsetsReplyDecoder;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Waits until the leaders of new partitions serve them. The controller replies before they have opened their logs, and
 * a producer without retries, such as kafka-python's by default, would fail its first record.
 */
public final class LeaderWait {
    public static final long TIMEOUT_MS = 5_000;

    private static final long POLL_MS = 2;

    private final BrokerView broker;
    private final ClientSession session;
    private final String topicName;
    private final Consumer<OffsetsReplyDecoder> onOffsets;
    private final Runnable task;
    private final long startNs;
    private int partition;

    private LeaderWait(
            BrokerView broker,
            ClientSession session,
            String topicName,
            int partition,
            Consumer<OffsetsReplyDecoder> onOffsets,
            Runnable task) {
        this.broker = broker;
        this.session = session;
        this.topicName = topicName;
        this.partition = partition;
        this.onOffsets = onOffsets;
        this.task = task;
        this.startNs = broker.nowNs();
    }

    /** Runs the task once the partitions from {@code first} on are served, or after the timeout. */
    static void until(BrokerView broker, KafkaCall call, String topicName, int first, Runnable task) {
        new LeaderWait(broker, call.session(), topicName, first, offsets -> {}, task).ask();
    }

    /** Waits likewise for all partitions, and passes on the offsets of those whose leaders report them. */
    static void readOffsets(
            BrokerView broker,
            KafkaCall call,
            String topicName,
            Consumer<OffsetsReplyDecoder> onOffsets,
            Runnable task) {
        new LeaderWait(broker, call.session(), topicName, 0, onOffsets, task).ask();
    }

    private void ask() {
        ClusterImage image = broker.image();
        TopicState topic = image.topic(topicName).orElse(null);
        boolean isLate = TimeUnit.NANOSECONDS.toMillis(broker.nowNs() - startNs) >= TIMEOUT_MS;
        if (isLate || (topic != null && partition >= topic.partitions())) {
            task.run();
        } else if (topic == null) {
            askLater();
        } else {
            PartitionId id = new PartitionId(topic.topicId(), partition);
            image.partition(id)
                    .ifPresentOrElse(
                            known -> askLeader(
                                    id,
                                    image.brokers().get(known.state().leader().broker())),
                            this::askLater);
        }
    }

    private void askLater() {
        session.schedule(POLL_MS, this::ask);
    }

    /** A leader that is absent or unreachable ends the wait, because an election may take long. */
    private void askLeader(PartitionId id, @Nullable BrokerRegistration leader) {
        if (leader == null) {
            task.run();
            return;
        }
        MessageWriter request = PartitionRequests.encodeOffsets(broker.writer(), id, UNSET, UNSET, UNSET);
        if (leader.broker() == broker.config().brokerId()) {
            session.send(broker.laneOf(id.topicId(), id.partition()), request, this::onReply);
        } else {
            session.sendAsBroker(leader, BrokerView.laneOn(leader, id), request, TIMEOUT_MS, this::onReply, task);
        }
    }

    private void onReply(Frame frame) {
        OffsetsReplyDecoder reply =
                broker.reader().offsetsReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.NONE) {
            onOffsets.accept(reply);
        }
        if (code == ErrorCode.UNKNOWN_TOPIC || code == ErrorCode.NOT_LEADER) {
            askLater();
        } else {
            partition++;
            ask();
        }
    }
}
