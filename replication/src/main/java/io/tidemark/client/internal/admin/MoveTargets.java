package io.tidemark.client.internal.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.ReplicaNotice;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds the brokers that cannot take new replicas, from their counters. A broker makes progress while the log end of
 * any replica that it is adding advances, or a leader of one waits for the throttle. Copies to one broker take turns,
 * so a single partition says nothing. A broker that was given up stays so, because cancelling its copies may free
 * space that is again too little. Not thread-safe.
 */
public final class MoveTargets {
    private static final long PROBE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long STALL_MAX_NS = TimeUnit.SECONDS.toNanos(30);

    /** Applies to a broker that itself reports a full disk. */
    private static final long FULL_MAX_NS = TimeUnit.SECONDS.toNanos(3);

    private static final String COPIED = "copy.offsets";
    private static final String FULL = "its disk is full; free space on it, or lower its reserve.bytes";

    /** The last progress of a broker. */
    private record Progress(Set<TopicPartition> partitions, long copied, long atNs) {}

    private final IntFunction<Map<String, Long>> counters;
    private final Map<Integer, Progress> progress = new HashMap<>();
    private final Map<Integer, String> givenUp = new TreeMap<>();
    private final Map<TopicPartition, String> corrupt = new HashMap<>();
    private @Nullable Long probedNs;

    /** The function is like {@link Admin#brokerCounters}, with the {@linkplain ReplicaNotice notices}. */
    public MoveTargets(IntFunction<Map<String, Long>> counters) {
        this.counters = counters;
    }

    /** Returns the brokers that a partition is adding and that have yet to catch up. */
    public static List<Integer> behind(PartitionDescription partition) {
        return partition.adding().stream()
                .filter(broker -> !partition.isr().contains(broker))
                .toList();
    }

    /** Returns the brokers that were given up, each with a message that names it. */
    public Map<Integer, String> givenUp() {
        return new TreeMap<>(givenUp);
    }

    /** Returns the partitions that no broker can copy because the leader's log is corrupt, each with a message. */
    public Map<TopicPartition, String> corrupt() {
        return Collections.unmodifiableMap(corrupt);
    }

    /** Gives up those of the brokers whose disk is full. */
    void excludeFull(Collection<Integer> brokers) {
        for (int broker : brokers) {
            if (!givenUp.containsKey(broker) && isFull(read(broker))) {
                giveUp(broker, FULL);
            }
        }
    }

    /** Measures the progress of the reassignments, which must have running leaders. */
    public void observe(Map<TopicPartition, PartitionDescription> copying, long nowNs) {
        if (probedNs != null && nowNs - probedNs < PROBE_INTERVAL_NS) {
            return;
        }
        if (probedNs != null && nowNs - probedNs > STALL_MAX_NS) {
            // Nothing is known about this time, in which the cluster may have been unavailable.
            progress.clear();
        }
        probedNs = nowNs;
        final Map<Integer, Map<TopicPartition, Integer>> leadersByTarget = new TreeMap<>();
        copying.forEach((name, partition) -> {
            if (!corrupt.containsKey(name)) {
                behind(partition)
                        .forEach(broker -> leadersByTarget
                                .computeIfAbsent(broker, key -> new HashMap<>())
                                .put(name, partition.leader()));
            }
        });
        leadersByTarget.keySet().removeAll(givenUp.keySet());
        progress.keySet().retainAll(leadersByTarget.keySet());
        leadersByTarget.forEach((broker, leaders) -> probe(broker, leaders, nowNs));
    }

    private void probe(int broker, Map<TopicPartition, Integer> leadersByPartition, long nowNs) {
        final Map<String, Long> own = read(broker);
        final Progress last = progress.get(broker);
        final long copiedBefore = last == null ? -1 : last.copied();
        final long copied = own == null ? copiedBefore : own.getOrDefault(COPIED, -1L);
        final Set<TopicPartition> partitions = Set.copyOf(leadersByPartition.keySet());
        final List<Integer> leaders =
                leadersByPartition.values().stream().distinct().sorted().toList();
        // A caller that may not read the counters cannot tell whether the broker copies.
        if (last == null
                || (own != null && !own.containsKey(COPIED))
                || copied != copiedBefore
                || !partitions.equals(last.partitions())
                || (!isFull(own) && leaders.stream().anyMatch(leader -> isDelaying(leader, leadersByPartition)))) {
            progress.put(broker, new Progress(partitions, copied, nowNs));
        } else if (nowNs - last.atNs() >= (isFull(own) ? FULL_MAX_NS : STALL_MAX_NS)) {
            giveUp(broker, cause(own, leaders));
        }
    }

    /** Returns whether a leader has a corrupt log, waits for the throttle, cannot extend an ISR, or does not tell. */
    private boolean isDelaying(int leader, Map<TopicPartition, Integer> leadersByPartition) {
        final Map<String, Long> values = read(leader);
        return values == null
                || findCorrupt(leader, values, leadersByPartition)
                || values.getOrDefault("throttle.wait.ms", 1L) > 0
                || values.getOrDefault("coordination.connected", 1L) == 0;
    }

    private boolean findCorrupt(int leader, Map<String, Long> values, Map<TopicPartition, Integer> leadersByPartition) {
        final int before = corrupt.size();
        for (ReplicaNotice notice : ReplicaNotice.corruptLogs(leader, values)) {
            final TopicPartition name = new TopicPartition(notice.topic(), notice.partition());
            if (leadersByPartition.getOrDefault(name, -1) == leader) {
                corrupt.put(name, "a partition cannot be copied, because " + ClusterHealth.corruption(List.of(notice)));
            }
        }
        return corrupt.size() > before;
    }

    private static String cause(@Nullable Map<String, Long> own, List<Integer> leaders) {
        if (own == null) {
            return "it does not reply; check that it runs and can be reached";
        } else if (isFull(own)) {
            return FULL;
        } else if (own.getOrDefault("replicas.broken", 0L) > 0) {
            return "its logs have failed; check its log and its disk";
        }
        return "it has copied nothing for " + TimeUnit.NANOSECONDS.toSeconds(STALL_MAX_NS)
                + " s; check its disk, and its connections to brokers " + leaders;
    }

    private static boolean isFull(@Nullable Map<String, Long> values) {
        return values != null && values.getOrDefault("disk.low", 0L) > 0;
    }

    private void giveUp(int broker, String cause) {
        givenUp.put(broker, "broker " + broker + " cannot take new replicas, because " + cause);
    }

    /** Returns null without a reply, and no counters if the caller may not read them. */
    private @Nullable Map<String, Long> read(int broker) {
        try {
            return counters.apply(broker);
        } catch (ClientClosedException closed) {
            throw closed;
        } catch (TidemarkException failure) {
            return failure.reason() == ErrorCode.AUTHORIZATION_FAILED ? Map.of() : null;
        }
    }
}
