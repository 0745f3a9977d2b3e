package io.tidemark.log.store;

import io.tidemark.log.LogConfig;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.replica.shared.LargestTopic;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.state.LogSettings;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Finds what fills a store's disk. Thread-safe; does not touch the disk. */
public final class SpaceUsers {
    private SpaceUsers() {}

    /** Returns the largest of the topics whose names match, or empty if none has records. */
    public static Optional<LargestTopic> largest(List<OpenLog> logs, Predicate<String> names) {
        final Map<String, Long> sizes = new TreeMap<>();
        logs.forEach(log -> sizes.merge(log.partition().topic(), log.sizeBytes(), Long::sum));
        return sizes.entrySet().stream()
                .filter(topic -> topic.getValue() > 0 && names.test(topic.getKey()))
                .max(Map.Entry.comparingByValue())
                .flatMap(topic -> logs.stream()
                        .filter(log -> log.partition().topic().equals(topic.getKey()))
                        .max(Comparator.comparingLong(OpenLog::sizeBytes))
                        .map(log -> new LargestTopic(topic.getKey(), topic.getValue(), log.config(), limitOf(log))));
    }

    private static long limitOf(OpenLog log) {
        final LogView view = log.view();
        final long oldestBytes = view.segment(0).size();
        final long bytes = view.sizeBytes();
        return view.segmentCount() == 1 ? 0 : Math.min(bytes / 2, bytes - oldestBytes);
    }

    /** Tells the user of standalone or named logs how to free space. */
    static String advice(List<OpenLog> logs) {
        return "free space on the disk"
                + largest(logs, name -> true)
                        .map(log -> ", or in the largest log (name=" + log.name() + ", sizeBytes=" + log.sizeBytes()
                                + "): " + remedy(log))
                        .orElse("");
    }

    private static String remedy(LargestTopic log) {
        final LogConfig config = log.config();
        final String limit = "Bytes=" + log.retentionBytes();
        if (LogSettings.isTiered(config)) {
            return "open it with localRetention" + limit + ", which deletes the local copies of uploaded records";
        } else if (config.cleanupPolicy().compacts()) {
            return "append tombstones, which may use the reserve, lower compactionLagMin or tombstoneRetention, or"
                    + " call deleteRecordsBefore";
        } else if (config.cleanupPolicy().deletes()) {
            return "call deleteRecordsBefore, or open it with retention" + limit + ", which deletes "
                    + (log.retentionBytes() == 0 ? "all its" : "its oldest") + " records, read or not";
        }
        return "call deleteRecordsBefore";
    }
}
