package io.tidemark.migration;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.EpochEnd;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.StorageException;
import io.tidemark.log.StorageIdentity;
import io.tidemark.log.StoreLife;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.LockHeldException;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.Condition;
import io.tidemark.metadata.Inventory.EpochStart;
import io.tidemark.metadata.Inventory.LogSummary;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.partition.PartitionId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Reads an {@link Inventory} from a data directory by a dry run of the broker's own recovery. */
final class InventoryScanner {
    private static final FileSystem FILES = new SystemFileSystem();

    private InventoryScanner() {}

    static Inventory scan(Path directory) {
        if (!FILES.exists(directory.resolve("meta.properties"))) {
            throw unusable(directory, FILES.exists(directory) ? "it has no meta.properties" : "it does not exist");
        }
        try {
            LogStore store = LogStore.openDryRun(directory);
            try {
                return scan(directory, store);
            } finally {
                store.abandon();
            }
        } catch (IOException | StorageException failed) {
            if (failed.getCause() instanceof LockHeldException) {
                throw new MigrationException(
                        "data directory is in use: directory=" + directory + "; stop its broker", failed);
            }
            throw new MigrationException(unusableMessage(directory, String.valueOf(failed.getMessage())), failed);
        }
    }

    private static Inventory scan(Path directory, LogStore store) throws IOException {
        StoreLife life = store.life();
        StorageIdentity identity = life.identity();
        long incarnation = life.previousIncarnation();
        if (identity.clusterId().isEmpty() || identity.nodeId().isEmpty() || incarnation < 0) {
            throw unusable(directory, "it records no start of a broker");
        }
        List<LogSummary> logs = new ArrayList<>();
        List<String> unidentified = new ArrayList<>();
        for (TopicPartition name : store.existing()) {
            store.topicIdOf(name)
                    .ifPresentOrElse(
                            topicId -> logs.add(summarize(store, name, topicId)),
                            () -> unidentified.add(name.toString()));
        }
        // In a dry run this only computes what the broker will report when it next registers.
        long intactSince = life.beginIncarnation(incarnation + 1);
        Condition condition = life.storedSince() > incarnation
                ? Condition.FLUSHED_LOST
                : intactSince > incarnation ? Condition.UNFLUSHED_LOST : Condition.INTACT;
        List<String> strays = FILES.list(directory).stream()
                .map(path -> String.valueOf(path.getFileName()))
                .filter(name -> name.endsWith("-stray") && !name.endsWith("-damaged-stray"))
                .toList();
        return new Inventory(
                identity.clusterId().get(),
                identity.nodeId().getAsInt(),
                incarnation,
                condition,
                life.highestControllerEpoch(),
                logs,
                unidentified,
                strays);
    }

    private static LogSummary summarize(LogStore store, TopicPartition name, UUID topicId) {
        PartitionId id = new PartitionId(topicId, name.partition());
        Optional<ReplicaMetadata> saved = store.replicaMetadata(name)
                .flatMap(ReplicaMetadata::decode)
                .filter(metadata -> metadata.topic().topicId().equals(topicId)
                        && metadata.topic().name().equals(name.topic()));
        try (Log log = store.openReplica(name, topicId, LogConfig.defaults(), () -> Log.NO_OFFSET)) {
            long lost = log.recoveryReport().lostOffsets();
            return new LogSummary(
                    name.topic(),
                    id,
                    epochs(log),
                    log.logEndOffset(),
                    store.checkpointedHighWatermark(name),
                    lost == 0 ? "" : "fsynced records are missing: offsets=" + lost,
                    saved);
        } catch (CorruptLogException corrupt) {
            return new LogSummary(name.topic(), id, List.of(), -1, 0, String.valueOf(corrupt.getMessage()), saved);
        }
    }

    private static List<EpochStart> epochs(Log log) {
        List<EpochStart> epochs = new ArrayList<>();
        long end = log.logEndOffset();
        int epoch = log.latestEpoch();
        while (epoch >= 0 && end > log.logStartOffset()) {
            EpochEnd previous = log.endOffsetForEpoch(epoch - 1);
            long start = Math.max(previous.endOffset(), log.logStartOffset());
            if (start < end) {
                epochs.add(new EpochStart(epoch, start));
            }
            end = start;
            epoch = previous.epoch();
        }
        Collections.reverse(epochs);
        return epochs;
    }

    private static MigrationException unusable(Path directory, String reason) {
        return new MigrationException(unusableMessage(directory, reason));
    }

    private static String unusableMessage(Path directory, String reason) {
        return "not a usable data directory: directory=" + directory + ": " + reason
                + ". To rebuild without it, leave it out and name its broker with --lost-broker";
    }
}
