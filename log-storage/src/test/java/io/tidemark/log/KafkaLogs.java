package io.tidemark.log;

import io.tidemark.log.replica.shared.EpochEnd;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.common.RequestLocal;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpointFile;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.internals.log.VerificationGuard;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

/** Opens Kafka's full log on a partition directory, and formats one line per record from either side. */
final class KafkaLogs implements AutoCloseable {
    /** The name of Kafka's checkpoint of log start offsets. */
    static final String LOG_STARTS = "log-start-offset-checkpoint";

    private static final org.apache.kafka.common.TopicPartition NOTED =
            new org.apache.kafka.common.TopicPartition("log", 0);

    private final KafkaScheduler scheduler = new KafkaScheduler(1);

    KafkaLogs() {
        scheduler.startup();
    }

    /** Opens a directory with Kafka, at the start of its first segment. */
    UnifiedLog open(Path partition, boolean clean, String... settings) throws Exception {
        return open(partition, 0, clean, settings);
    }

    /** Opens the log of a closed data directory with Kafka, at the checkpointed start offset. */
    UnifiedLog openNoted(Path data, String... settings) throws Exception {
        final long logStart = logStarts(data).read().getOrDefault(NOTED, 0L);
        return open(data.resolve(NOTED.toString()), logStart, true, settings);
    }

    /** Checkpoints the log start offset in a data directory, as a Kafka broker does. */
    static void noteLogStart(Path data, long logStartOffset) throws IOException {
        logStarts(data).write(Map.of(NOTED, logStartOffset));
    }

    private static OffsetCheckpointFile logStarts(Path data) throws IOException {
        return new OffsetCheckpointFile(data.resolve(LOG_STARTS).toFile(), new LogDirFailureChannel(1));
    }

    private UnifiedLog open(Path partition, long logStart, boolean clean, String... settings) throws Exception {
        final Properties properties = new Properties();
        properties.put("segment.bytes", "1048576");
        properties.put("index.interval.bytes", "4096");
        for (int i = 0; i < settings.length; i += 2) {
            properties.put(settings[i], settings[i + 1]);
        }
        return UnifiedLog.create(
                partition.toFile(),
                new org.apache.kafka.storage.internals.log.LogConfig(properties),
                logStart,
                clean ? Long.MAX_VALUE : 0L,
                scheduler,
                new BrokerTopicStats(),
                Time.SYSTEM,
                300_000,
                new ProducerStateManagerConfig(86_400_000, false),
                600_000,
                new LogDirFailureChannel(4),
                clean,
                Optional.empty());
    }

    /** Closes a log as a broker does at a clean stop, after what was left to the scheduler. */
    void close(UnifiedLog log) throws Exception {
        scheduler.scheduleOnce("nothing", () -> {}).get();
        log.prepareActiveSegmentForClose();
        log.close();
    }

    /** Appends a batch, as a client or as the coordinator of transactions. */
    static void append(UnifiedLog log, MemoryRecords batch, int epoch) throws IOException {
        if (batch.batchIterator().next().isControlBatch()) {
            log.appendAsLeader(
                    batch,
                    epoch,
                    AppendOrigin.COORDINATOR,
                    RequestLocal.noCaching(),
                    VerificationGuard.SENTINEL,
                    (short) 1);
        } else {
            log.appendAsLeader(batch, epoch);
        }
    }

    /** Everything that Kafka reads in a log. */
    static List<String> lines(UnifiedLog log) throws IOException {
        final List<String> lines = new ArrayList<>();
        long next = log.logStartOffset();
        while (next < log.logEndOffset()) {
            for (final var batch : log.read(next, 1 << 20, FetchIsolation.LOG_END, true)
                    .records
                    .batches()) {
                batch.ensureValid();
                for (final Record record : batch) {
                    lines.add(line(record, batch));
                }
                next = batch.nextOffset();
            }
        }
        return lines;
    }

    private static String line(Record record, org.apache.kafka.common.record.internal.RecordBatch batch) {
        final StringBuilder line = new StringBuilder();
        line.append(record.offset()).append(" epoch=").append(batch.partitionLeaderEpoch());
        line.append(" time=").append(record.timestamp());
        line.append(" codec=").append(batch.compressionType().name);
        line.append(" control=").append(batch.isControlBatch());
        line.append(" transactional=").append(batch.isTransactional());
        line.append(" producer=").append(batch.producerId());
        line.append(" key=").append(record.hasKey() ? hex(bytes(record.key())) : "null");
        line.append(" value=").append(record.hasValue() ? hex(bytes(record.value())) : "null");
        for (final Header header : record.headers()) {
            line.append(" header=").append(header.key()).append(':');
            line.append(header.value() == null ? "null" : hex(header.value()));
        }
        return line.toString();
    }

    /** The same of ours. */
    static List<String> lines(Log log) {
        final List<String> lines = new ArrayList<>();
        log.forEachBatch(log.logStartOffset(), Long.MAX_VALUE, batch -> {
            batch.ensureValid();
            final RecordCursor record = batch.records();
            while (record.next()) {
                lines.add(line(record, batch));
            }
        });
        return lines;
    }

    private static String line(RecordCursor record, RecordBatch batch) {
        final StringBuilder line = new StringBuilder();
        line.append(record.offset()).append(" epoch=").append(batch.leaderEpoch());
        line.append(" time=").append(record.timestamp());
        line.append(" codec=").append(batch.compression().label());
        line.append(" control=").append(batch.isControl());
        line.append(" transactional=").append(batch.isTransactional());
        line.append(" producer=").append(batch.producerId());
        line.append(" key=").append(record.keyLength() < 0 ? "null" : hex(record.key()));
        line.append(" value=").append(record.valueLength() < 0 ? "null" : hex(record.value()));
        final HeaderCursor headers = record.headers();
        while (headers.next()) {
            final byte[] value = headers.value();
            line.append(" header=").append(headers.key()).append(':');
            line.append(value == null ? "null" : hex(value));
        }
        return line.toString();
    }

    /** Returns the end of each epoch in a range. The first has records; Kafka has no result above the latest. */
    static List<String> epochEnds(UnifiedLog log, int from, int to) {
        final int latest = log.latestEpoch().orElseThrow();
        return IntStream.rangeClosed(from, to)
                .mapToObj(epoch -> {
                    final OffsetAndEpoch end =
                            log.endOffsetForEpoch(Math.min(epoch, latest)).orElseThrow();
                    return "epoch " + epoch + " ends " + new EpochEnd(end.epoch(), end.offset());
                })
                .toList();
    }

    /** The same of ours. */
    static List<String> epochEnds(Log log, int from, int to) {
        return IntStream.rangeClosed(from, to)
                .mapToObj(epoch -> "epoch " + epoch + " ends " + log.replica().endOffsetForEpoch(epoch))
                .toList();
    }

    /** Which record is the first one at or after each of some times. */
    static List<String> foundByTime(UnifiedLog log, long[] times) {
        final List<String> found = new ArrayList<>();
        for (final long time : times) {
            found.add("time " + time + " found "
                    + log.fetchOffsetByTimestamp(time, Optional.empty())
                            .timestampAndOffsetOpt()
                            .map(record -> record.offset)
                            .orElse(Log.NO_OFFSET));
        }
        return found;
    }

    /** The same of ours. */
    static List<String> foundByTime(Log log, long[] times) {
        return LongStream.of(times)
                .mapToObj(time -> "time " + time + " found " + log.offsetForTimestamp(time))
                .toList();
    }

    private static byte[] bytes(ByteBuffer buffer) {
        final byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }

    private static String hex(byte[] bytes) {
        return bytes.length > 16
                ? HexFormat.of().formatHex(bytes, 0, 16) + "+" + bytes.length
                : HexFormat.of().formatHex(bytes);
    }

    /** Copies the files of a directory. */
    static void copyFiles(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (final Path file : files.toList()) {
                if (Files.isRegularFile(file)) {
                    Files.copy(file, to.resolve(file.getFileName()));
                }
            }
        }
    }

    @Override
    public void close() {
        try {
            scheduler.shutdown();
        } catch (final InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
