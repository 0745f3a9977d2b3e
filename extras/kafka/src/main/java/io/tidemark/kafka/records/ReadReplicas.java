package io.tidemark.kafka.records;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Sends one connection's consumer to followers in its rack (KIP-392). Listener thread only.
 *
 * <p>A consumer that returns soon after a redirect has found the follower unusable. The leader then serves it for a
 * while, because another redirect would make it alternate between the two without progress.
 */
final class ReadReplicas {
    static final int NONE = -1;

    private static final int REDIRECTS_MAX = 4096;

    /** A later return means that the client's choice has expired, which takes 5 minutes by default. */
    private static final long RETURN_MAX_NS = TimeUnit.MINUTES.toNanos(2);

    private static final long STAY_MIN_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long STAY_MAX_NS = TimeUnit.MINUTES.toNanos(5);

    /** Limits the share of its time that a consumer loses to a follower that it cannot reach. */
    private static final int STAY_PER_LOST_TIME = 10;

    /** A redirect at an offset or, once the consumer has returned, its stay at the leader. */
    private record Redirect(long offset, long atNs, long untilNs, boolean hasReturned) {}

    private final Map<PartitionId, Redirect> redirects = new HashMap<>();
    private long nextExpiryNs;

    ReadReplicas(long nowNs) {
        nextExpiryNs = nowNs;
    }

    /** Returns an ISR member in the rack if {@code self} leads the partition from another rack, or {@link #NONE}. */
    static int inRack(ClusterImage image, int self, PartitionId id, String rack) {
        PartitionState state = image.partition(id).map(VersionedState::state).orElse(null);
        if (state == null || state.leader().broker() != self) {
            return NONE;
        }
        List<Integer> near = image.brokers().values().stream()
                .filter(broker -> broker.rack().equals(rack)
                        && broker.isRunning()
                        && broker.kafka() != null
                        && state.isInIsr(broker.broker(), broker.incarnation()))
                .map(BrokerRegistration::broker)
                .toList();
        return near.isEmpty() || near.contains(self) ? NONE : near.get(id.partition() % near.size());
    }

    /** Returns whether to redirect a read now, and remembers it if so. */
    boolean tryRedirect(PartitionId id, long offset, long nowNs) {
        if (nowNs - nextExpiryNs >= 0) {
            nextExpiryNs = nowNs + STAY_MIN_NS;
            redirects.values().removeIf(redirect -> nowNs - redirect.untilNs >= 0);
        }
        Redirect last = redirects.get(id);
        if (last == null && redirects.size() >= REDIRECTS_MAX) {
            return false;
        }
        if (last == null || nowNs - last.untilNs >= 0) {
            redirects.put(id, new Redirect(offset, nowNs, nowNs + RETURN_MAX_NS, false));
            return true;
        }
        if (!last.hasReturned) {
            long lostNs = offset == last.offset ? nowNs - last.atNs : 0;
            long stayNs = Math.max(STAY_MIN_NS, Math.min(STAY_MAX_NS, STAY_PER_LOST_TIME * lostNs));
            redirects.put(id, new Redirect(offset, nowNs, nowNs + stayNs, true));
        }
        return false;
    }
}
