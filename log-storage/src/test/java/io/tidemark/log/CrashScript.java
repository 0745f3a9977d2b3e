package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.replica.BrokerLife;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.SystemEpochClock;
import org.jspecify.annotations.Nullable;

/**
 * Runs operations on a log and tracks the expected state. Expectations are updated before and after each call, so that
 * they hold for a crash at any point.
 */
final class CrashScript {
    private static final LogStoreConfig STORE_CONFIG = LogStoreConfig.defaults();

    /** The log. */
    static final TopicPartition PARTITION = new TopicPartition("orders", 3);
    /** Its topic. */
    static final UUID TOPIC = new UUID(7, 9);

    /** The steps of the script. */
    @FunctionalInterface
    interface Steps {
        void run(CrashScript script);
    }

    final Path directory;
    final FileSystem fileSystem;
    final LogConfig config;
    /** The expected content of the log, line by line. */
    List<String> lines = new ArrayList<>();
    /** The flushed records. */
    List<String> flushed = new ArrayList<>();
    /** The records being appended. */
    List<String> inFlight = List.of();
    /** The minimum that a truncation in progress keeps; null if there is none. */
    @Nullable
    List<String> truncatingTo;
    /** Where the log begins. */
    long start;
    /** Where it may begin at the latest: above {@link #start} while records are being deleted. */
    long startMax;
    /** The log start after the current call empties the log; otherwise -1. */
    long startNext = -1;
    /** Highest incarnation that was begun durably. */
    long incarnation = BrokerLife.NO_INCARNATION;
    /** Highest controller epoch that was recorded durably. */
    long controllerEpoch = -1;
    /** High watermark that was checkpointed, and the one that may be. */
    long[] highWatermarks = {0, 0};
    /** Whether the directory is durably bound to a broker. */
    boolean isBound;
    /** The topic whose log has the name now; those before it were deleted. */
    UUID topic = TOPIC;
    /** Whether the log is being deleted, so that it may be gone. */
    boolean mayBeGone;

    private @Nullable LogStore store;
    private @Nullable Log log;
    private long appended;
    private LogStoreConfig storeConfig = STORE_CONFIG;

    CrashScript(Path directory, FileSystem fileSystem, LogConfig config) {
        this.directory = directory;
        this.fileSystem = fileSystem;
        this.config = config;
    }

    /** Opens a data directory with a clock that makes recovery point checkpoints always due. */
    static LogStore open(Path directory, FileSystem fileSystem) {
        return open(directory, fileSystem, STORE_CONFIG);
    }

    private static LogStore open(Path directory, FileSystem fileSystem, LogStoreConfig config) {
        final long[] now = {0};
        return LogStore.open(directory, config, fileSystem, SystemEpochClock.INSTANCE, () -> now[0] += 10_000_000_000L);
    }

    /** Does it all. The store is closed at the end, however it comes. */
    void run(Steps steps) {
        try {
            openStore();
            steps.run(this);
            closeStore();
        } finally {
            final LogStore opened = store;
            if (opened != null) {
                opened.close();
            }
        }
    }

    private LogStore store() {
        return Objects.requireNonNull(store);
    }

    private Log log() {
        return Objects.requireNonNull(log);
    }

    void openStore() {
        store = open(directory, fileSystem, storeConfig);
    }

    void openLog() {
        log = store().openLog(PARTITION, topic, config, () -> highWatermarks[0]);
    }

    void closeStore() {
        store().close();
        flushed = new ArrayList<>(lines);
    }

    void restart() {
        closeStore();
        openStore();
        openLog();
    }

    void append(int epoch) {
        append(epoch, value());
    }

    /** A batch of more than a page, which is written through the channel and not stored into the mapping. */
    void appendLarge(int epoch) {
        append(epoch, value() + "y".repeat(5000));
    }

    private void append(int epoch, String value) {
        final long offset = log().logEndOffset();
        inFlight = List.of(offset + "@" + epoch + "=" + value);
        final MutableDirectBuffer batch = TestBatches.batch(record -> timeOf(value), value);
        assertEquals(offset, log().replica().append(batch, 0, batch.capacity(), epoch));
        appendedAll();
    }

    /** Several records in one batch, behind a gap, as a follower. */
    void appendReplicated(int epoch, int gap, int records) {
        final String[] values = new String[records];
        final long offset = log().logEndOffset() + gap;
        inFlight = new ArrayList<>();
        for (int i = 0; i < records; i++) {
            values[i] = value();
            inFlight.add(offset + i + "@" + epoch + "=" + values[i]);
        }
        final MutableDirectBuffer batch =
                TestBatches.replicated(offset, epoch, TestBatches.batch(record -> timeOf(values[record]), values));
        assertEquals(offset + records, TestBatches.appendReplicated(log(), batch));
        appendedAll();
    }

    private String value() {
        return "value-" + appended++ + "-" + "z".repeat((int) (60 + appended * 37 % 90));
    }

    /** Times neither grow nor are all different. */
    private static long timeOf(String value) {
        return 1000L + value.length() % 20;
    }

    private void appendedAll() {
        lines.addAll(inFlight);
        inFlight = List.of();
    }

    /** Truncates the log after the given line. */
    void truncateAfter(int size) {
        final List<String> kept = new ArrayList<>(lines.subList(0, size));
        truncatingTo = kept;
        flushed = new ArrayList<>(flushed.subList(0, Math.min(size, flushed.size())));
        final long end = size == 0 ? start : offsetOf(lines.get(size - 1)) + 1;
        highWatermarks[1] = Math.min(highWatermarks[0], end);
        assertEquals(end, log().truncateTo(end));
        highWatermarks[0] = highWatermarks[1];
        lines = kept;
        truncatingTo = null;
    }

    void restartAt(long offset) {
        truncatingTo = List.of();
        flushed = new ArrayList<>();
        startNext = offset;
        highWatermarks[1] = Math.min(highWatermarks[0], offset);
        log().truncateFullyAndStartAt(offset);
        highWatermarks[0] = highWatermarks[1];
        lines = new ArrayList<>();
        start = offset;
        startMax = offset;
        startNext = -1;
        truncatingTo = null;
    }

    /** Permanently deletes records on request. */
    void deleteBefore(long offset) {
        startMax = offset;
        assertEquals(offset, log().deleteRecordsBefore(offset));
        start = offset;
    }

    /** Has maintenance delete the oldest segments, up to the high watermark. */
    void retain(long bytes) {
        startMax = highWatermarks[0];
        store().changeRetention(PARTITION, LogConfig.FOREVER, bytes);
        for (int i = 0; i < 10 && log().logStartOffset() == start; i++) {
            store().maintain();
        }
        store().changeRetention(PARTITION, LogConfig.FOREVER, LogConfig.UNLIMITED);
        if (log().isFailed()) {
            // It tells the next call; some of the segments may be gone.
            return;
        }
        assertTrue(log().logStartOffset() > start, () -> "start=" + start);
        start = log().logStartOffset();
        startMax = start;
    }

    void closeLog() {
        log().close();
        flushed = new ArrayList<>(lines);
    }

    /** Deletes the whole log; the next one of its name belongs to another topic. */
    void deleteLog() {
        mayBeGone = true;
        assertTrue(store().delete(PARTITION, topic));
        topic = new UUID(topic.getMostSignificantBits(), topic.getLeastSignificantBits() + 1);
        lines = new ArrayList<>();
        flushed = new ArrayList<>();
        start = 0;
        startMax = 0;
        highWatermarks = new long[] {0, 0};
        mayBeGone = false;
    }

    void flush() {
        log().flush();
        flushed = new ArrayList<>(lines);
    }

    void maintain() {
        store().maintain();
    }

    /** Opens the store again, so that maintenance flushes every byte. */
    void enableBackgroundFlush() {
        storeConfig = LogStoreConfig.builder().flushBytes(1).build();
        closeStore();
        openStore();
    }

    /** Expects whatever the log then reports as flushed to survive. */
    void flushInBackground() {
        for (int i = 0; i < 3; i++) {
            maintain();
            final long end = log().flushedOffset();
            flushed = new ArrayList<>(
                    lines.stream().filter(line -> offsetOf(line) < end).toList());
        }
    }

    void beginEpoch(int epoch) {
        log().replica().startEpoch(epoch);
    }

    void bind() {
        store().replicas().life().bind("cluster-a", 3);
        isBound = true;
    }

    void beginIncarnation(long number) {
        store().replicas().life().beginIncarnation(number);
        incarnation = number;
    }

    void recordControllerEpoch(long epoch) {
        store().replicas().life().recordControllerEpoch(epoch);
        controllerEpoch = epoch;
    }

    void checkpointHighWatermark(long offset) {
        highWatermarks[1] = offset;
        store().replicas().checkpointHighWatermarks(() -> Map.of(PARTITION, offset));
        highWatermarks[0] = offset;
    }

    int size() {
        return lines.size();
    }

    /** The offset that a line of {@link TestBatches#records} begins with. */
    static long offsetOf(String line) {
        return Long.parseLong(line, 0, line.indexOf('@'), 10);
    }

    /** The epoch in a line of {@link TestBatches#records}. */
    static int epochOf(String line) {
        return Integer.parseInt(line, line.indexOf('@') + 1, line.indexOf('='), 10);
    }
}
