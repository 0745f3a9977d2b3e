package io.tidemark.tools.demo;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.tools.system.Machine;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one topic's partition states, the broker registrations and the controller in the coordination service.
 * Thread-safe.
 */
final class ClusterWatch implements WatchListener, AutoCloseable {
    private final String topic;
    private final Map<Integer, IsrHistory> histories = new TreeMap<>();
    private final Map<Integer, Long> registrations = new HashMap<>();
    private final AtomicReference<@Nullable Watch> watch = new AtomicReference<>();
    private @Nullable String problem;
    private int controller = -1;
    private long controllerEpoch = -1;

    private ClusterWatch(String topic) {
        this.topic = topic;
    }

    /** Starts watching. The watch must be closed before {@code coordination}. */
    static ClusterWatch open(Coordination coordination, String topic) {
        ClusterWatch self = new ClusterWatch(topic);
        self.watch.set(coordination.watch(Key.ROOT, self));
        return self;
    }

    @Override
    public void onSnapshot(Listing state) {
        long nowNs = Machine.nanoTime();
        synchronized (this) {
            registrations.clear();
            state.entries().forEach(entry -> onEntry(entry, nowNs));
        }
    }

    @Override
    public void onChanges(List<Change> changes, long revision) {
        long nowNs = Machine.nanoTime();
        synchronized (this) {
            for (Change change : changes) {
                if (change instanceof Change.Put put) {
                    onEntry(put.entry(), nowNs);
                } else {
                    MetadataKeys.brokerOf(change.key()).ifPresent(registrations::remove);
                }
            }
        }
    }

    private void onEntry(Entry entry, long nowNs) {
        Key key = entry.key();
        byte[] value = entry.value();
        try {
            MetadataKeys.partitionOf(key)
                    .filter(found -> found.topic().equals(topic))
                    .ifPresent(found -> histories
                            .computeIfAbsent(found.id().partition(), partition -> new IsrHistory())
                            .onState(MetadataJson.decodePartition(key.path(), value), nowNs));
            MetadataKeys.brokerOf(key)
                    .ifPresent(broker -> registrations.put(
                            broker, MetadataJson.decodeBroker(key.path(), value).incarnation()));
            if (key.equals(MetadataKeys.CONTROLLER)) {
                controller = MetadataJson.decodeController(key.path(), value).broker();
            } else if (key.equals(MetadataKeys.CONTROLLER_EPOCH)) {
                // A live move fences the epoch.
                StoreMarker.epochOf(entry)
                        .ifPresent(epoch -> controllerEpoch = MetadataJson.decodeNumber(key.path(), epoch));
            }
        } catch (MetadataFormatException e) {
            // Reported by the first wait that fails.
            problem = e.getMessage();
        }
    }

    synchronized Map<Integer, PartitionState> states() {
        Map<Integer, PartitionState> states = new TreeMap<>();
        histories.forEach((partition, history) -> states.put(partition, history.last()));
        return states;
    }

    /** Returns when a higher leader epoch was first seen, in nanoseconds. */
    synchronized OptionalLong firstSeenAfterEpoch(int partition, int leaderEpoch) {
        IsrHistory history = histories.get(partition);
        return history == null ? OptionalLong.empty() : history.firstSeenAfterEpoch(leaderEpoch);
    }

    synchronized OptionalInt firstLeaderAfterEpoch(int partition, int leaderEpoch) {
        IsrHistory history = histories.get(partition);
        return history == null ? OptionalInt.empty() : history.firstLeaderAfterEpoch(leaderEpoch);
    }

    synchronized int registered() {
        return registrations.size();
    }

    /** Returns true if every ISR contains the current incarnation of every replica. */
    synchronized boolean isFullyInSync(int partitionCount) {
        return histories.size() == partitionCount
                && histories.values().stream().map(IsrHistory::last).allMatch(this::isFullyInSync);
    }

    private boolean isFullyInSync(PartitionState state) {
        return !state.leader().isNone()
                && state.isr().size() == state.assignment().size()
                && state.isr().stream().allMatch(this::isPresent);
    }

    private boolean isPresent(Replica replica) {
        Long incarnation = registrations.get(replica.broker());
        return incarnation != null && incarnation == replica.incarnation();
    }

    /** Returns the id of the latest controller, or -1 if there has been none. */
    synchronized int controller() {
        return controller;
    }

    /** Returns the latest controller epoch, or -1 if there has been none. */
    synchronized long controllerEpoch() {
        return controllerEpoch;
    }

    synchronized int isrShrinks() {
        return histories.values().stream().mapToInt(IsrHistory::shrinks).sum();
    }

    synchronized int isrGrows() {
        return histories.values().stream().mapToInt(IsrHistory::grows).sum();
    }

    synchronized String describe() {
        StringBuilder text = new StringBuilder("controllerEpoch=" + controllerEpoch + ", registered=" + registrations);
        histories.forEach((partition, history) -> {
            PartitionState state = history.last();
            text.append(", ")
                    .append(topic)
                    .append('-')
                    .append(partition)
                    .append("={leader=")
                    .append(state.leader());
            text.append(", leaderEpoch=")
                    .append(state.leaderEpoch())
                    .append(", isr=")
                    .append(state.isr());
            text.append(", elr=").append(state.elr()).append('}');
        });
        return problem == null ? text.toString() : text + ", " + problem;
    }

    @Override
    public void close() {
        Watch open = watch.getAndSet(null);
        if (open != null) {
            open.close();
        }
    }
}
