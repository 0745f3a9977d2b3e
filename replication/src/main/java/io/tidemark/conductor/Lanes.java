package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.ring.LaneProxy;
import io.tidemark.wire.PartitionLanes;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Routes the conductor's commands to the lanes, in order per lane. A command returns false if the lane's ring buffer is
 * full; it is then retried without delaying other lanes.
 */
final class Lanes {
    private final List<LaneProxy> lanes;
    private final List<LaneOutbox> outboxes = new ArrayList<>();

    Lanes(List<LaneProxy> lanes) {
        this.lanes = List.copyOf(lanes);
        lanes.forEach(lane -> outboxes.add(new LaneOutbox()));
    }

    void sendBrokers(ClusterView view) {
        List<BrokerRegistration> live = List.copyOf(view.registrations().values());
        broadcast(lane -> lane.brokers(live));
    }

    void broadcast(Predicate<LaneProxy> call) {
        for (int lane = 0; lane < lanes.size(); lane++) {
            send(lane, call);
        }
    }

    void send(PartitionId id, Predicate<LaneProxy> call) {
        long high = id.topicId().getMostSignificantBits();
        long low = id.topicId().getLeastSignificantBits();
        send(PartitionLanes.laneOf(high, low, id.partition(), lanes.size()), call);
    }

    private void send(int lane, Predicate<LaneProxy> call) {
        LaneProxy proxy = lanes.get(lane);
        outboxes.get(lane).send(() -> call.test(proxy));
    }

    /** Completes, on a lane's thread, when each lane has handled the commands sent so far. */
    CompletableFuture<?> caughtUp() {
        PartitionId none = new PartitionId(new UUID(0, 0), 0);
        CompletableFuture<?>[] handled = new CompletableFuture<?>[lanes.size()];
        for (int i = 0; i < handled.length; i++) {
            CompletableFuture<Boolean> one = new CompletableFuture<>();
            handled[i] = one;
            send(i, lane -> lane.release(none, () -> one.complete(true)));
        }
        return CompletableFuture.allOf(handled);
    }

    /** Combines a lane and a connection id into the address that {@link #reply} takes. */
    long addressOf(int lane, long connectionId) {
        return connectionId * lanes.size() + lane;
    }

    void reply(long address, byte[] message) {
        long connectionId = Math.floorDiv(address, lanes.size());
        send(Math.floorMod(address, lanes.size()), lane -> lane.reply(connectionId, message));
    }

    /** Delivers queued commands and returns their number. Discards those for closed lanes. */
    int drain() {
        int count = 0;
        for (int lane = 0; lane < lanes.size(); lane++) {
            if (lanes.get(lane).isClosed()) {
                outboxes.get(lane).clear();
            } else {
                count += outboxes.get(lane).drain();
            }
        }
        return count;
    }

    int waiting() {
        int count = 0;
        for (LaneOutbox outbox : outboxes) {
            count += outbox.size();
        }
        return count;
    }
}
