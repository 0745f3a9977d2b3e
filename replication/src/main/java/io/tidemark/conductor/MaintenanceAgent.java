package io.tidemark.conductor;

import io.tidemark.conductor.session.BrokerDirectory;
import io.tidemark.controller.DeletedTopics;
import io.tidemark.coordinator.group.GroupLog;
import io.tidemark.coordinator.transaction.TransactionCoordinator;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.replica.BrokerLife;
import io.tidemark.log.replica.MetadataCheckpoint;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.thread.Runner;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.rebuild.LogScan;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.ProducerMemory;
import io.tidemark.partition.ProducerTable;
import io.tidemark.partition.StoreRollback;
import io.tidemark.pipeline.append.ProducerReplay;
import io.tidemark.pipeline.state.LogHandle;
import io.tidemark.pipeline.state.PartitionGauge;
import io.tidemark.wire.GroupsTopic;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs blocking disk work for other agents: preallocation, opening and recovering logs, checkpoints, and persisting the
 * incarnation.
 *
 * <p><b>Threading:</b> {@link #doWork}, {@link #checkpoint} and {@link #onClose} run on the agent's thread or, after it
 * has ended, on the thread that closes the broker. Any thread may call the other methods.
 */
public final class MaintenanceAgent implements Agent, BrokerDirectory, RoleDriver.Logs, StrayLogReconciler.Directories {
    static final long CHECKPOINT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);

    private static final int COMMANDS_PER_CYCLE = 16;
    /** A retention limit that allows no deletion. */
    private static final long NOTHING = -1;

    private static final Logger LOG = LoggerFactory.getLogger(MaintenanceAgent.class);

    private final String name;
    private final int brokerId;
    private final LogStore store;
    private final LogConfig logConfig;
    private final ProducerMemory producerMemory;
    private final NanoClock nanoClock;
    private final ConductorQueue commands;
    private final ReplicaMetadataWriter replicaMetadata;
    /** Only this agent's thread. */
    private final Map<TopicPartition, LogHandle> handles = new HashMap<>();

    /** Every broker that this process has seen, with the defaults of its last registration. */
    private final Map<Integer, RetentionRules> seenDefaults = new ConcurrentSkipListMap<>();

    /** Only this agent's thread. */
    private final DeletedTopics deletedTopics = new DeletedTopics();

    private final AtomicLong corruptOpens = new AtomicLong();

    private volatile FaultReporter faultReporter = (faults, next) -> CompletableFuture.completedStage(List.of());
    private Supplier<ClusterImage> image = () -> ClusterImage.empty("");
    private LongConsumer eachCycle = nowNs -> {};
    private long nextCheckpointNs;
    private boolean isCheckpointFailing;
    private boolean areDeletionsUnsaved;
    private volatile boolean isReplaying;
    private volatile @Nullable String writeProblem;

    private volatile Optional<String> clusterId;
    /** Written by the conductor. */
    private volatile long controllerEpoch;

    private volatile long incarnation;
    private volatile MetadataCheckpoint metadataCheckpoint;
    private volatile List<Integer> checkpointBrokers;

    /** Tells the cluster of the faults that the directory has recorded. */
    interface FaultReporter {
        /**
         * Called by any thread, and must not block.
         *
         * @return the lost logs on which the cluster no longer relies; with any other, no log stays intact
         */
        CompletionStage<List<TopicPartition>> report(
                Map<TopicPartition, RoleDriver.Fault> faults, long nextIncarnation);
    }

    /** The caller closes the store after this agent has stopped. */
    public MaintenanceAgent(
            String name,
            int brokerId,
            LogStore store,
            LogConfig logConfig,
            ProducerMemory producerMemory,
            NanoClock nanoClock) {
        this.name = name;
        this.brokerId = brokerId;
        this.store = store;
        this.replicaMetadata = new ReplicaMetadataWriter(store);
        this.logConfig = logConfig;
        this.producerMemory = producerMemory;
        this.nanoClock = nanoClock;
        this.commands = new ConductorQueue(name, ConductorQueue.CAPACITY);
        this.clusterId = store.replicas().life().identity().clusterId();
        this.controllerEpoch = store.replicas().life().highestControllerEpoch();
        this.incarnation = store.replicas().life().previousIncarnation();
        this.metadataCheckpoint = store.replicas().life().metadataCheckpoint();
        this.checkpointBrokers = store.replicas().life().checkpointBrokers();
        store.replicas().life().deletedTopics().forEach(deletedTopics::add);
    }

    public void wakeUp(Runnable task) {
        commands.wakeUp(task);
    }

    /** Sets where retention finds the settings and replicas of a topic. Must be called before the thread starts. */
    public void useMetadata(Supplier<ClusterImage> latest) {
        image = latest;
    }

    /** Adds a short task that receives the time in each duty cycle. Must be called before the thread starts. */
    public void eachCycle(LongConsumer task) {
        eachCycle = eachCycle.andThen(task);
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
        try {
            return count + (count < COMMANDS_PER_CYCLE ? replicaMetadata.writeNext() : 0) + upkeep();
        } catch (RuntimeException | Error thrown) {
            if (!Runner.isOutOfMemory(thrown)) {
                throw thrown;
            }
            // Unlike a command, all of this is repeated in a later cycle.
            Runner.pause();
            return count;
        }
    }

    /** Counts the duty cycles, for stall detection. */
    long cycles() {
        return commands.drains();
    }

    /** Whether the agent is reading a log through its mappings, which makes no disk calls and can take any time. */
    boolean isReplaying() {
        return isReplaying;
    }

    /** Says why the data directory rejects writes, which fences the broker. Null says that it accepts them again. */
    public void writeProblem(@Nullable String problem) {
        writeProblem = problem;
    }

    @Nullable
    String writeProblem() {
        return writeProblem;
    }

    private int upkeep() {
        int count = store.maintain();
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
     * Persists the high watermarks, the controller epoch and the metadata checkpoint. No acknowledgement depends on
     * them (they shorten a restart and detect a restored store), so a failure is only retried at the next checkpoint.
     */
    public void checkpoint() {
        tryCheckpoint(() -> {
            store.replicas().life().recordControllerEpoch(controllerEpoch);
            store.replicas().life().saveMetadataCheckpoint(metadataCheckpoint, checkpointBrokers);
            if (handles.values().stream().anyMatch(handle -> handle.gauge().highWatermark() >= 0)) {
                store.replicas().checkpointHighWatermarks(this::highWatermarks);
            }
            saveDeletions();
        });
    }

    /** Saves deletions before their logs are deleted. A topic exists again if a repair missed its deletion. */
    void topicsSeen(List<UUID> deleted, List<TopicState> existing) {
        commands.execute(() -> {
            deleted.forEach(id -> areDeletionsUnsaved |= deletedTopics.add(id));
            existing.forEach(topic -> areDeletionsUnsaved |= deletedTopics.remove(topic.topicId()));
            if (areDeletionsUnsaved) {
                tryCheckpoint(this::saveDeletions);
            }
        });
    }

    private void saveDeletions() {
        if (areDeletionsUnsaved) {
            store.replicas().life().recordDeletedTopics(List.copyOf(deletedTopics.all()));
            areDeletionsUnsaved = false;
        }
    }

    /** Runs a checkpoint write, and logs only the first of consecutive failures. */
    private void tryCheckpoint(Runnable write) {
        try {
            write.run();
            isCheckpointFailing = false;
        } catch (StorageException failure) {
            if (!isCheckpointFailing) {
                isCheckpointFailing = true;
                LOG.warn(
                        "Broker {} cannot write its checkpoints and retries every {} s; the next start may "
                                + "take longer: {}; cause={}",
                        brokerId,
                        TimeUnit.NANOSECONDS.toSeconds(CHECKPOINT_INTERVAL_NS),
                        String.valueOf(failure.getMessage()),
                        String.valueOf(failure.getCause()));
            }
        }
    }

    private Map<TopicPartition, Long> highWatermarks() {
        Map<TopicPartition, Long> highWatermarks = new HashMap<>();
        handles.forEach((partition, handle) -> {
            long highWatermark = handle.gauge().highWatermark();
            if (highWatermark >= 0) {
                highWatermarks.put(partition, highWatermark);
            }
        });
        return highWatermarks;
    }

    @Override
    public CompletionStage<LogHandle> open(TopicPartition topicPartition, UUID topicId, boolean mayLackRecords) {
        return run(() -> {
            try {
                return openReplica(topicPartition, topicId, mayLackRecords);
            } catch (CorruptLogException corrupt) {
                corruptOpens.incrementAndGet();
                throw corrupt;
            }
        });
    }

    /** Returns how often a log could not be opened because it is corrupt. */
    public long corruptOpens() {
        return corruptOpens.get();
    }

    private static boolean isDecision(RecordBatch batch) {
        RecordCursor records = batch.records();
        return records.next()
                && records.valueLength() >= 0
                && TransactionCoordinator.isDecision(new GroupLog.Entry(records.key(), records.value()));
    }

    private LogHandle openReplica(TopicPartition topicPartition, UUID topicId, boolean mayLackRecords) {
        PartitionGauge gauge = new PartitionGauge(GroupsTopic.hasId(topicId) ? MaintenanceAgent::isDecision : null);
        // Nothing at or above the last stable offset is deleted, and nothing at all before there is one.
        Log log = store.openReplica(topicPartition, topicId, logConfig, gauge);
        PartitionId id = new PartitionId(topicId, topicPartition.partition());
        log.replica()
                .retention()
                .compareWith(() -> TopicLogConfig.keptByOthers(image.get(), id, brokerId, seenDefaults));
        ProducerTable producers = new ProducerTable(producerMemory);
        try {
            // Checked after the open, which may be what finds the loss.
            if (mayLackRecords) {
                store.replicas().life().forgetLoss(topicPartition);
            } else if (store.replicas().life().lostLogs().contains(topicPartition)) {
                throw new LostLogException(topicPartition);
            }
            isReplaying = true;
            ProducerReplay.rebuild(producers, log);
        } catch (StorageException unusable) {
            // An open log can be neither reopened nor quarantined.
            store.closeLog(topicPartition);
            throw unusable;
        } finally {
            isReplaying = false;
        }
        LogHandle handle =
                new LogHandle(log, producers, store.replicas().checkpointedHighWatermark(topicPartition), gauge);
        handles.put(topicPartition, handle);
        return handle;
    }

    @Override
    public CompletionStage<Void> close(TopicPartition topicPartition) {
        return run(() -> {
            handles.remove(topicPartition);
            try {
                store.closeLog(topicPartition);
            } catch (StorageException expected) {
                // The log has already failed. Recovery detects any missing data, which is then fetched again.
            }
            return null;
        });
    }

    @Override
    public CompletionStage<Void> recordLoss() {
        return run(() -> {
            store.replicas().life().recordLoss();
            return null;
        });
    }

    @Override
    public void recordLoss(TopicPartition topicPartition) {
        commands.execute(() -> store.replicas().life().recordLoss(topicPartition));
    }

    @Override
    public void forgetLoss(TopicPartition topicPartition) {
        commands.execute(() -> store.replicas().life().forgetLoss(topicPartition));
    }

    @Override
    public void forgetUnflushed(TopicPartition topicPartition) {
        commands.execute(() -> store.replicas().life().forgetUnflushed(topicPartition));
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
    public void configure(TopicPartition topicPartition, TopicState topic) {
        configure(topicPartition, TopicLogConfig.overrides(logConfig, topic));
    }

    public void configure(TopicPartition topicPartition, TopicConfig config) {
        store.reconfigure(topicPartition, TopicLogConfig.of(logConfig, config));
    }

    @Override
    public CompletionStage<Boolean> delete(TopicPartition topicPartition, UUID topicId) {
        return run(() -> {
            forgetHandle(topicPartition, topicId);
            return store.delete(topicPartition, topicId);
        });
    }

    /** Another topic's log may have taken the name meanwhile, and stays open. */
    private void forgetHandle(TopicPartition topicPartition, UUID topicId) {
        if (store.topicIdOf(topicPartition).orElse(topicId).equals(topicId)) {
            handles.remove(topicPartition);
        }
    }

    @Override
    public boolean ignoresCase() {
        return store.replicas().fileNames().ignoresCase();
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
    public CompletionStage<Boolean> deleteIfReassigned(TopicPartition topicPartition, UUID topicId, int leaderEpoch) {
        return run(() -> {
            if (!store.topicIdOf(topicPartition).equals(Optional.of(topicId))) {
                return false;
            }
            Log log;
            try {
                log = store.openReplica(topicPartition, topicId, logConfig, () -> NOTHING);
            } catch (CorruptLogException corrupt) {
                // Its latest leader epoch is unknown.
                return false;
            }
            boolean wasRebuilt = StoreRollback.isRebuiltBetween(log.replica().latestEpoch(), leaderEpoch);
            if (log.replica().latestEpoch() >= leaderEpoch || wasRebuilt) {
                log.close();
                return false;
            }
            return store.delete(topicPartition, topicId);
        });
    }

    @Override
    public CompletionStage<Boolean> quarantine(TopicPartition topicPartition, UUID topicId) {
        return quarantine(topicPartition, topicId, false);
    }

    @Override
    public CompletionStage<Boolean> quarantine(TopicPartition topicPartition, UUID topicId, boolean isReplaced) {
        return run(() -> {
            forgetHandle(topicPartition, topicId);
            return store.replicas().quarantine(topicPartition, topicId, isReplaced);
        });
    }

    @Override
    public CompletionStage<Integer> deleteStrays(Set<UUID> topicIds) {
        return run(() -> store.replicas().deleteStrays(topicIds));
    }

    /** Describes all logs. No lane may write to them. */
    CompletionStage<Inventory> inventory(LiveInventory known) {
        return run(() -> {
            store.replicas().life().bind(known.clusterId(), brokerId);
            clusterId = Optional.of(known.clusterId());
            checkpoint();
            Map<TopicPartition, Log> open = new HashMap<>();
            handles.forEach((partition, handle) -> {
                open.put(partition, handle.log());
                // A log with uncommitted records can become the only member of the ISR.
                if (handle.gauge().highWatermark() < handle.log().logEndOffset()) {
                    handle.log().flush();
                }
            });
            Inventory found =
                    known.complete(store.replicas().life(), LogScan.of(store, logConfig, open), deletedTopics.all());
            incarnation = found.incarnation();
            return found;
        });
    }

    /** Quarantines the logs with these partition ids, which a rebuild has given up. */
    CompletionStage<?> quarantineDiverged(Set<String> ids) {
        return run(() -> {
            for (TopicPartition log : store.existing()) {
                Optional<UUID> topicId = store.topicIdOf(log)
                        .filter(id -> ids.contains(new PartitionId(id, log.partition()).toString()));
                if (topicId.isPresent() && store.replicas().quarantine(log, topicId.get(), false)) {
                    LOG.warn(
                            "Broker {} keeps the log that a rebuild has given up in its data directory, as {}.*-stray;"
                                    + " read it with 'tidemark log dump --records'",
                            brokerId,
                            log);
                }
            }
            return ids;
        });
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
    public boolean mayBeCopy() {
        return store.replicas().life().mayBeCopy();
    }

    /** Sets what stores the faults of logs before an incarnation begins. Must be called before the first one. */
    void beforeIncarnation(FaultReporter reporter) {
        faultReporter = reporter;
    }

    @Override
    public CompletionStage<Kept> beginIncarnation(String cluster, long next, boolean missedCheckpoints) {
        return run(() -> {
                    store.replicas().life().bind(cluster, brokerId);
                    clusterId = Optional.of(cluster);
                    return reportAndBegin(next, missedCheckpoints, new HashSet<>());
                })
                .thenCompose(begun -> begun);
    }

    /** Repeats until no further log has failed during the report. Each fault is reported once. */
    private CompletionStage<Kept> reportAndBegin(long next, boolean missedCheckpoints, Set<TopicPartition> tried) {
        BrokerLife life = store.replicas().life();
        Map<TopicPartition, RoleDriver.Fault> faults = new LinkedHashMap<>();
        life.corruptLogs().forEach(log -> faults.put(log, RoleDriver.Fault.REJECTED));
        for (TopicPartition log : life.lostLogs()) {
            boolean isUnflushed = life.lacksOnlyUnflushed(log) && !faults.containsKey(log);
            faults.put(log, isUnflushed ? RoleDriver.Fault.UNFLUSHED : RoleDriver.Fault.LOST);
        }
        faults.keySet().removeAll(tried);
        if (faults.isEmpty()) {
            long intactSince = life.beginIncarnation(next, missedCheckpoints);
            incarnation = next;
            return CompletableFuture.completedStage(new Kept(intactSince, life.storedSince(), life.copiedAt()));
        }
        tried.addAll(faults.keySet());
        return faultReporter
                .report(faults, next)
                .thenCompose(reported -> run(() -> {
                    if (next <= incarnation) {
                        // Suppose that the report for incarnation 8 returns after 9 has begun, and that a reported log
                        // has rejoined the ISR and failed again. If that loss were forgotten, a crash could leave the
                        // new entry unmarked (R7e).
                        throw new IllegalStateException(
                                "a later attempt has begun an incarnation: incarnation=" + incarnation);
                    }
                    for (TopicPartition log : reported) {
                        if (faults.get(log) == RoleDriver.Fault.LOST) {
                            life.forgetLoss(log);
                        } else {
                            // If the log has lost flushed records meanwhile, it is reported again.
                            life.forgetUnflushed(log);
                            tried.remove(log);
                        }
                    }
                    return reportAndBegin(next, missedCheckpoints, tried);
                }))
                .thenCompose(begun -> begun);
    }

    @Override
    public long controllerEpoch() {
        return controllerEpoch;
    }

    @Override
    public void controllerEpochSeen(long epoch) {
        if (epoch > controllerEpoch) {
            controllerEpoch = epoch;
            commands.execute(() -> tryCheckpoint(() -> store.replicas().life().recordControllerEpoch(epoch)));
        }
    }

    @Override
    public MetadataCheckpoint metadataCheckpoint() {
        return metadataCheckpoint;
    }

    /** Adds brokers to the next checkpoints, and remembers their default retention. */
    void brokersSeen(Map<Integer, BrokerRegistration> registered) {
        registered.forEach((id, broker) ->
                seenDefaults.put(id, Objects.requireNonNullElse(broker.retention(), RetentionRules.KEEP_ALL)));
    }

    @Override
    public void saveMetadataCheckpoint(MetadataCheckpoint checkpoint) {
        checkpointBrokers = List.copyOf(seenDefaults.keySet());
        metadataCheckpoint = checkpoint;
        commands.execute(() -> tryCheckpoint(
                () -> store.replicas().life().saveMetadataCheckpoint(metadataCheckpoint, checkpointBrokers)));
    }

    private <T extends @Nullable Object> CompletionStage<T> run(Supplier<T> action) {
        CompletableFuture<T> result = new CompletableFuture<>();
        commands.execute(() -> {
            try {
                result.complete(action.get());
            } catch (RuntimeException | InternalError failed) {
                // An I/O error on a mapped page surfaces as an InternalError.
                result.completeExceptionally(failed);
            }
        });
        return result;
    }
}
