package io.tidemark.conductor;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Decides whether a broker has caught up since its start: each replica that it had then has been in the ISR once, under
 * an incarnation of this process. Replicas that a reassignment adds do not count, because the old ones are still there.
 *
 * <p>An orchestrator may start the next broker only when this one is ready, so the broker never waits for something
 * that needs another broker to start. It skips these replicas for as long as the condition holds:
 * <ul>
 * <li>The partition is offline.
 * <li>The broker has copied nothing for {@link #STALL_NS}, and the replica is not the only thing missing: a broker that
 * has replicas is down, or the partition is below min ISR or lacks a second replica.
 * </ul>
 *
 * <p>Suppose that brokers 1, 2 and 3 start in that order, and that only broker 3 can lead a partition. If broker 1
 * waited for that partition, broker 3 would never start.
 *
 * <p>If a stalled replica is the only thing missing, the broker keeps waiting, and so stops a rolling restart. With the
 * ISR {2, 3} and min ISR 2, the restart of broker 2 would otherwise stop the writes with acks ALL.
 *
 * <p><b>Threading:</b> owned by the conductor, but any thread may call {@link #status}.
 */
public final class CatchUp {
    static final long STALL_NS = TimeUnit.SECONDS.toNanos(30);

    /** A check visits every pending replica, and the metadata can change thousands of times per second. */
    static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);

    static final long SAMPLE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private static final int NAMES_MAX = 5;

    /** Whether the broker has caught up, and what it waits for or has skipped. */
    public record Status(boolean isCaughtUp, String reason) {}

    private final int brokerId;
    private final Supplier<Map<PartitionId, Long>> sizes;
    private final Set<PartitionId> pending = new HashSet<>();
    private volatile Status status = new Status(false, "the broker is reading the cluster's metadata");
    private long incarnation = -1;
    private boolean wasCaughtUp;
    private ClusterImage checked = ClusterImage.empty("");
    private List<PartitionId> behind = List.of();
    private long behindBytes;
    private long checkedNs;
    private long sampledNs;
    private long advancedNs;

    /** {@code sizes} supplies the size in bytes of each open log. */
    CatchUp(int brokerId, Supplier<Map<PartitionId, Long>> sizes) {
        this.brokerId = brokerId;
        this.sizes = sizes;
    }

    Status status() {
        return status;
    }

    /** {@code image} must hold all partitions. {@code current} is the broker's incarnation, or -1 if it has none. */
    void tick(ClusterImage image, long current, long nowNs) {
        if (current < 0) {
            return;
        }
        if (current != incarnation && !wasCaughtUp) {
            // The ISR entries of an earlier incarnation have lapsed.
            begin(image, nowNs);
        } else if (pending.isEmpty() || nowNs - checkedNs < CHECK_INTERVAL_NS) {
            return;
        } else if (image == checked && nowNs - sampledNs < SAMPLE_INTERVAL_NS) {
            return;
        }
        incarnation = current;
        checked = image;
        checkedNs = nowNs;
        status = check(image, nowNs);
        wasCaughtUp |= status.isCaughtUp();
    }

    private void begin(ClusterImage image, long nowNs) {
        image.forEachPartition((id, known) -> {
            if (known.state().assignment().contains(brokerId)) {
                pending.add(id);
            }
        });
        sampledNs = nowNs;
        advancedNs = nowNs;
    }

    private Status check(ClusterImage image, long nowNs) {
        pending.removeIf(id -> image.partition(id)
                .map(VersionedState::state)
                .map(state -> state.isInIsr(brokerId, incarnation)
                        || !state.assignment().contains(brokerId))
                .orElse(true));
        // Until the broker sees its own registration, a partition that it is about to lead looks offline.
        BrokerRegistration self = image.brokers().get(brokerId);
        boolean isListed = self != null && self.incarnation() == incarnation;
        List<PartitionId> offline = new ArrayList<>();
        List<PartitionId> online = new ArrayList<>();
        pending.forEach(id -> (isListed && image.offlineReasons().containsKey(id) ? offline : online).add(id));
        sample(online, nowNs);
        if (online.isEmpty()) {
            return caughtUp(image, offline, online);
        }
        if (nowNs - advancedNs < STALL_NS) {
            return new Status(false, "replicas are catching up: " + describe(image, online));
        }
        List<PartitionId> awaited = isBrokerDown(image)
                ? List.of()
                : online.stream().filter(id -> lacksOnlyThisReplica(image, id)).toList();
        return awaited.isEmpty()
                ? caughtUp(image, offline, online)
                : new Status(
                        false,
                        "replicas are out of sync and have copied nothing for "
                                + TimeUnit.NANOSECONDS.toSeconds(STALL_NS)
                                + " s: " + describe(image, awaited) + "; check this broker's log and disk, and"
                                + " its connections to the leaders, or reassign the replicas");
    }

    /** Progress counts for all replicas together, because one of them may have to wait for the others. */
    private void sample(List<PartitionId> online, long nowNs) {
        if (online.size() != behind.size()) {
            advancedNs = nowNs;
        }
        behind = online;
        if (nowNs - sampledNs >= SAMPLE_INTERVAL_NS) {
            sampledNs = nowNs;
            Map<PartitionId, Long> current = online.isEmpty() ? Map.of() : sizes.get();
            long bytes = online.stream()
                    .mapToLong(id -> current.getOrDefault(id, 0L))
                    .sum();
            if (bytes != behindBytes) {
                behindBytes = bytes;
                advancedNs = nowNs;
            }
        }
    }

    private static boolean isBrokerDown(ClusterImage image) {
        Set<Integer> holders = new HashSet<>();
        image.forEachPartition((id, known) -> holders.addAll(known.state().assignment()));
        return !image.brokers().keySet().containsAll(holders);
    }

    private boolean lacksOnlyThisReplica(ClusterImage image, PartitionId id) {
        PartitionState state = image.partition(id).orElseThrow().state();
        return state.hasMinIsr()
                && state.assignment().stream().allMatch(other -> other == brokerId || state.isrIncarnation(other) >= 0);
    }

    private static Status caughtUp(ClusterImage image, List<PartitionId> offline, List<PartitionId> stalled) {
        return new Status(
                true,
                "the broker has caught up since its start"
                        + (offline.isEmpty() ? "" : "; skipped as offline: " + describe(image, offline))
                        + (stalled.isEmpty() ? "" : "; skipped as stalled: " + describe(image, stalled)));
    }

    private static String describe(ClusterImage image, List<PartitionId> ids) {
        List<String> names = new ArrayList<>(ids.stream()
                .limit(NAMES_MAX)
                .map(id -> image.topic(id.topicId()).map(TopicState::name).orElse("?") + "-" + id.partition())
                .sorted()
                .toList());
        if (ids.size() > NAMES_MAX) {
            names.add("...");
        }
        return "count=" + ids.size() + ", partitions=" + names;
    }
}
