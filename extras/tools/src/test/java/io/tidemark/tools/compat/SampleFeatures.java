package io.tidemark.tools.compat;

import io.tidemark.coordination.Await;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogFeature;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StoreLife;
import io.tidemark.log.TransactionMarker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * {@code features.zip}: Data directories that list no feature, one or both. {@code downgraded} has both, and has passed
 * a downgrade.
 */
final class SampleFeatures {
    /** The lowest producer id of Tidemark's own transactions. */
    private static final long PRODUCER_ID = 1L << 62;

    private SampleFeatures() {}

    static void write(Path directory) throws IOException, InterruptedException {
        write(directory, "none", List.of());
        write(directory, "transactions", List.of(LogFeature.TRANSACTIONS));
        write(directory, "archive", List.of(LogFeature.ARCHIVE));
        write(directory, "both", List.of(LogFeature.TRANSACTIONS, LogFeature.ARCHIVE));
        write(directory, "downgraded", List.of(LogFeature.TRANSACTIONS, LogFeature.ARCHIVE));
        StoreLife.prepareDowngrade(directory.resolve("downgraded"), "0.9");
    }

    private static void write(Path directory, String name, List<LogFeature> features)
            throws IOException, InterruptedException {
        LogConfig.Builder config = SampleLogs.small().retentionAge(LogConfig.FOREVER);
        if (features.contains(LogFeature.ARCHIVE)) {
            config.remote(SampleArchive.store(directory, name)).localRetentionAge(LogConfig.FOREVER);
        }
        List<String> lines = new ArrayList<>();
        try (LogStore store = LogStore.open(directory.resolve(name), LogStoreConfig.defaults())) {
            Log log = store.openShared("orders", config.build());
            if (features.contains(LogFeature.TRANSACTIONS)) {
                BatchBuilder marker = new BatchBuilder(TransactionMarker.BATCH_BYTES_MAX);
                new TransactionMarker(PRODUCER_ID, (short) 0, true, 0, 0).build(marker, SampleLogs.FIRST_TIMESTAMP);
                log.replica().append(marker.buffer(), 0, marker.length(), 0);
            }
            SampleLogs.append(log, 2);
            if (features.contains(LogFeature.ARCHIVE)) {
                log.upload(Await.DEADLINE);
            }
            lines.add(features(store));
            lines.addAll(SampleLogs.content(log));
        }
        lines.addAll(storedList(directory.resolve(name)));
        Files.write(directory.resolve(name + ".txt"), lines);
    }

    /** Returns the lines by which a release decides whether it may open a directory. */
    static List<String> storedList(Path data) throws IOException {
        return Files.readAllLines(data.resolve("tidemark.properties")).stream()
                .filter(line -> line.matches("(version|features)=.*"))
                .toList();
    }

    static String features(LogStore store) {
        return "features "
                + store.replicas().life().features().stream()
                        .map(LogFeature::label)
                        .sorted()
                        .toList();
    }
}
