package io.tidemark.conductor;

import io.tidemark.conductor.session.BrokerDirectory;
import io.tidemark.controller.TopicConfig;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.MetadataCheckpoint;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.partition.ProducerTable;
import io.tidemark.pipeline.LogHandle;
import io.tidemark.pipeline.PartitionGauge;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does the disk work that must not hold up anybody else: preallocation ahead of the writers, opening of logs with their
 * recovery, checkpoints, and what registration has to note in the folder.
 *
 * <p><b>Threading:</b> {@link #doWork}, {@link #checkpoint} and {@link #onClose} its own thread (or, after that has
 * ended, the one that closes the broker); the other methods any thread, they leave a command behind. The one agent
 * that may wait for a disk.
 */
public final class MaintenanceAgent implements Agent, BrokerDirectory, RoleDriver.Logs, StrayLogReconciler.Directories {
    /** Time between two checkpoints of the high watermarks. */
    static final long CHECKPOINT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);

    private static final int COMMANDS_PER_CYCLE = 16;
    /** As a limit of retention: nothing may be deleted. */
    private static final long NOTHING = -1;

    private static final Logger LOG = LoggerFactory.getLogger(MaintenanceAgent.class);

    private final String name;
    private final int brokerId;
    private final LogStore store;
    private final LogConfig logConfig;
    private final NanoClock nanoClock;
    private final ConductorQueue commands;
    private final ReplicaMetadataWriter replicaMetadata;
    /** Only this agent's thread. */
    private final Map<TopicPartition, PartitionGauge> gauges = new HashMap<>();

    private LongConsumer eachCycle = nowNs -> {};
    private long nextCheckpointNs;
    /** Whether the last hint that was to be noted could not be. */
    private boolean isNotingFailed;

    private volatile Optional<String> clusterId;
    private volatile long controllerEpoch;
    private volatile long incarnation;
    private volatile MetadataCheckpoint metadataCheckpoint;

    /**
     * Makes the agent.
     *
     * @param name of the agent and its thread
     * @param brokerId this broker
     * @param store the open data folder; closed by who opened it, after this agent has ended
     * @param logConfig settings of the logs that it opens
     * @param nanoClock the time
     */
    public MaintenanceAgent(String name, int brokerId, LogStore store, LogConfig logConfig, NanoClock nanoClock) {
        this.name = name;
        this.brokerId = brokerId;
        this.store = store;
        this.replicaMetadata = new ReplicaMetadataWriter(store);
        this.logConfig = logConfig;
        this.nanoClock = nanoClock;
        this.commands = new ConductorQueue(name, ConductorQueue.CAPACITY);
        this.clusterId = store.life().identity().clusterId();
        this.controllerEpoch = store.life().highestControllerEpoch();
        this.incarnation = store.life().previousIncarnation();
        this.metadataCheckpoint = store.life().metadataCheckpoint();
    }

    /**
     * Sets how the agent is woken when a command was left.
     *
     * @param task may be run by any thread
     */
    public void wakeUp(Runnable task) {
        commands.wakeUp(task);
    }

    /**
     * Sets what else is done in each cycle. To be called before the agent's thread starts.
     *
     * @param task is given the time; does not block
     */
    public void eachCycle(LongConsumer task) {
        eachCycle = task;
    }

    @Override
    public String roleName() {
        return name;
    }

    @Override
    public void onStart() {
        nextCheckpointNs = nanoClock.nanoTime() + CHECKPOINT_INTERVAL_NS;
    }

    @Override
    public int doWork() {
        int count = commands.drain(COMMANDS_PER_CYCLE);
        if (count < COMMANDS_PER_CYCLE) {
            count += replicaMetadata.writeNext();
        }
        count += store.maintain();
        long nowNs = nanoClock.nanoTime();
        eachCycle.accept(nowNs);
        if (nextCheckpointNs - nowNs <= 0) {
            nextCheckpointNs = nowNs + CHECKPOINT_INTERVAL_NS;
            replicaMetadata.retryFailed();
            checkpoint();
            count++;
        }
        return count;
    }

    @Override
    public void onClose() {
        commands.close();
    }

    /**
     * Notes the high watermarks on disk, and a controller epoch that could not be noted before. Nothing that was
     * promised rests on them: a high watermark that is behind costs time, and a controller epoch makes a later start
     * notice a coordination service that was restored from a backup. So a disk that refuses them is no reason to give
     * up: the next checkpoint tries again.
     */
    public void checkpoint() {
        note(() -> {
            store.life().recordControllerEpoch(controllerEpoch);
            store.life().saveMetadataCheckpoint(metadataCheckpoint);
            if (gauges.values().stream().anyMatch(gauge -> gauge.highWatermark() >= 0)) {
                store.checkpointHighWatermarks(this::highWatermarks);
            }
        });
    }

    /** Says once that hints cannot be noted, until they can be again. */
    private void note(Runnable hints) {
        try {
            hints.run();
            isNotingFailed = false;
        } catch (StorageException rejected) {
            if (!isNotingFailed) {
                isNotingFailed = true;
                LOG.warn(
                        "broker {} cannot note its high watermarks and the controller epoch on disk, and tries again"
                                + " every {} s; the next start may take longer: {}",
                        brokerId,
                        TimeUnit.NANOSECONDS.toSeconds(CHECKPOINT_INTERVAL_NS),
                        String.valueOf(rejected.getMessage()));
            }
        }
    }

    private Map<TopicPartition, Long> highWatermarks() {
        Map<TopicPartition, Long> highWatermarks = new HashMap<>();
        gauges.forEach((partition, gauge) -> {
            long highWatermark = gauge.highWatermark();
            if (highWatermark >= 0) {
                highWatermarks.put(partition, highWatermark);
            }
        });
        return highWatermarks;
    }

    @Override
    public CompletionStage<LogHandle> open(TopicPartition topicPartition, UUID topicId) {
        return run(() -> {
            PartitionGauge gauge = new PartitionGauge();
            // Nothing at or above the high watermark is deleted, and nothing at all before there is one.
            Log log = store.openLog(topicPartition, topicId, logConfig, gauge::highWatermark);
            ProducerTable producers = new ProducerTable();
            try {
                log.producers().replay(producers::onBatch);
            } catch (StorageException damaged) {
                // It is opened again later, or given up and fetched anew: neither can be while it is open (seed 1261).
                store.closeLog(topicPartition);
                throw damaged;
            }
            gauges.put(topicPartition, gauge);
            return new LogHandle(log, producers, store.checkpointedHighWatermark(topicPartition), gauge);
        });
    }

    @Override
    public CompletionStage<Void> close(TopicPartition topicPartition) {
        return run(() -> {
            gauges.remove(topicPartition);
            try {
                store.closeLog(topicPartition);
            } catch (StorageException expected) {
                // It failed before; what was not made durable is found missing when it is opened, or fetched again.
            }
            return null;
        });
    }

    @Override
    public CompletionStage<Void> noteLoss() {
        return run(() -> {
            store.life().noteLoss();
            return null;
        });
    }

    @Override
    public void save(TopicPartition topicPartition, ReplicaMetadata metadata) {
        commands.execute(() -> replicaMetadata.add(topicPartition, metadata));
    }

    /** Writes the replica metadata that is still pending. Called at shutdown, after the agent's thread has ended. */
    public void flushReplicaMetadata() {
        replicaMetadata.writeAll();
    }

    @Override
    public void configure(TopicPartition topicPartition, TopicConfig config) {
        long ageMs = config.retentionMs().orElse(TopicConfig.NO_LIMIT);
        long bytes = config.retentionBytes().orElse(TopicConfig.NO_LIMIT);
        Duration age = ageMs == TopicConfig.NO_LIMIT ? LogConfig.FOREVER : Duration.ofMillis(ageMs);
        store.changeRetention(
                topicPartition,
                config.retentionMs().isEmpty() ? logConfig.retentionAge() : age,
                config.retentionBytes().isEmpty()
                        ? logConfig.retentionBytes()
                        : bytes == TopicConfig.NO_LIMIT ? LogConfig.UNLIMITED : bytes);
    }

    @Override
    public CompletionStage<Boolean> delete(TopicPartition topicPartition, UUID topicId) {
        return run(() -> {
            gauges.remove(topicPartition);
            return store.delete(topicPartition, topicId);
        });
    }

    @Override
    public CompletionStage<Map<TopicPartition, UUID>> directories() {
        return run(() -> {
            Map<TopicPartition, UUID> found = new HashMap<>();
            for (TopicPartition existing : store.existing()) {
                store.topicIdOf(existing).ifPresent(topicId -> found.put(existing, topicId));
            }
            return found;
        });
    }

    @Override
    public CompletionStage<Boolean> deleteOlder(TopicPartition topicPartition, UUID topicId, int leaderEpoch) {
        return run(() -> {
            if (!store.topicIdOf(topicPartition).equals(Optional.of(topicId))) {
                return false;
            }
            Log log;
            try {
                log = store.openLog(topicPartition, topicId, logConfig, () -> NOTHING);
            } catch (CorruptLogException damaged) {
                // Nobody can tell what it knows.
                return false;
            }
            if (log.latestEpoch() >= leaderEpoch) {
                log.close();
                return false;
            }
            return store.delete(topicPartition, topicId);
        });
    }

    @Override
    public CompletionStage<Boolean> setAside(TopicPartition topicPartition, UUID topicId) {
        return setAside(topicPartition, topicId, false);
    }

    @Override
    public CompletionStage<Boolean> setAside(TopicPartition topicPartition, UUID topicId, boolean isReplaced) {
        return run(() -> {
            gauges.remove(topicPartition);
            return store.quarantine(topicPartition, topicId, isReplaced);
        });
    }

    @Override
    public CompletionStage<Integer> deleteStrays(Set<UUID> topicIds) {
        return run(() -> store.deleteStrays(topicIds));
    }

    @Override
    public Optional<String> clusterId() {
        return clusterId;
    }

    @Override
    public long incarnation() {
        return incarnation;
    }

    @Override
    public CompletionStage<Kept> beginIncarnation(String cluster, long next) {
        return run(() -> {
            store.life().bind(cluster, brokerId);
            clusterId = Optional.of(cluster);
            long intactSince = store.life().beginIncarnation(next);
            incarnation = next;
            return new Kept(intactSince, store.life().storedSince());
        });
    }

    @Override
    public long controllerEpoch() {
        return controllerEpoch;
    }

    @Override
    public void controllerEpochSeen(long epoch) {
        commands.execute(() -> {
            if (epoch > controllerEpoch) {
                controllerEpoch = epoch;
                note(() -> store.life().recordControllerEpoch(epoch));
            }
        });
    }

    @Override
    public MetadataCheckpoint metadataCheckpoint() {
        return metadataCheckpoint;
    }

    @Override
    public void saveMetadataCheckpoint(MetadataCheckpoint checkpoint) {
        metadataCheckpoint = checkpoint;
        commands.execute(() -> note(() -> store.life().saveMetadataCheckpoint(metadataCheckpoint)));
    }

    private <T extends @Nullable Object> CompletionStage<T> run(Supplier<T> action) {
        CompletableFuture<T> result = new CompletableFuture<>();
        commands.execute(() -> {
            try {
                result.complete(action.get());
            } catch (RuntimeException | InternalError failed) {
                // An InternalError is how a mapped page that cannot be had shows itself; the caller decides.
                result.completeExceptionally(failed);
            }
        });
        return result;
    }
}
