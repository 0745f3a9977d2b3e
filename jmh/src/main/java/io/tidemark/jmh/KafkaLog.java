package io.tidemark.jmh;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

/** Kafka's partition log for comparison, used as its broker does, without fsync. Not thread-safe. */
final class KafkaLog implements AutoCloseable {
    private final KafkaScheduler scheduler = new KafkaScheduler(1);
    private final UnifiedLog log;

    /** Opens or creates the log. Runs a full recovery unless {@code isClean} is true. */
    KafkaLog(Path directory, int segmentBytes, boolean isClean) throws IOException {
        Files.createDirectories(directory);
        scheduler.startup();
        Properties properties = new Properties();
        properties.put("segment.bytes", String.valueOf(segmentBytes));
        log = UnifiedLog.create(
                directory.toFile(),
                new LogConfig(properties),
                0L,
                isClean ? Long.MAX_VALUE : 0L,
                scheduler,
                new BrokerTopicStats(),
                Time.SYSTEM,
                300_000,
                new ProducerStateManagerConfig(86_400_000, false),
                600_000,
                new LogDirFailureChannel(4),
                isClean,
                Optional.empty());
    }

    static MemoryRecords batch(int count, int valueBytes) {
        SimpleRecord[] records = new SimpleRecord[count];
        for (int i = 0; i < count; i++) {
            records[i] = new SimpleRecord(0, null, new byte[valueBytes]);
        }
        return MemoryRecords.withRecords(Compression.NONE, records);
    }

    UnifiedLog log() {
        return log;
    }

    @Override
    public void close() {
        log.close();
        try {
            scheduler.shutdown();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
