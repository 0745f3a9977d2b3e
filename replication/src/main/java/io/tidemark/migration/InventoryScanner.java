package io.tidemark.migration;

import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.LockHeldException;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.replica.BrokerLife;
import io.tidemark.log.replica.shared.StorageIdentity;
import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.Condition;
import io.tidemark.metadata.rebuild.LogScan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
        BrokerLife life = store.replicas().life();
        StorageIdentity identity = life.identity();
        long incarnation = life.previousIncarnation();
        if (identity.clusterId().isEmpty() || identity.nodeId().isEmpty() || incarnation < 0) {
            throw unusable(directory, "it records no start of a broker");
        }
        LogScan found = LogScan.of(store, LogConfig.defaults(), Map.of());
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
                found.logs(),
                found.unidentified(),
                strays,
                life.deletedTopics(),
                Optional.empty());
    }

    private static MigrationException unusable(Path directory, String reason) {
        return new MigrationException(unusableMessage(directory, reason));
    }

    private static String unusableMessage(Path directory, String reason) {
        return "not a usable data directory: directory=" + directory + ": " + reason
                + ". To rebuild without it, leave it out and name its broker with --lost-broker";
    }
}
