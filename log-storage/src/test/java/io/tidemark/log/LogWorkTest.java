package io.tidemark.log;

import static io.tidemark.log.io.Work.FILE_CALLS;
import static io.tidemark.log.io.Work.FSYNCS;
import static io.tidemark.log.io.Work.MAPPINGS;
import static io.tidemark.log.io.Work.WRITES;

import com.sun.management.ThreadMXBean;
import io.tidemark.log.io.CountingFileSystem;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.Work;
import io.tidemark.testing.MemoryDisk;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Limits the file calls and allocation of a standalone log's operations, so that added work fails without any timing.
 * The test thread runs maintenance and the clocks stand still, so the calls are the same in every run. The heap limits
 * hold without escape analysis.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "logs do not map their segments there")
class LogWorkTest {
    private static final String HEAP_BYTES = "heap bytes";

    private static final int ROUNDS = 20;
    private static final int OPERATIONS_PER_ROUND = 50;

    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private final CountingFileSystem counted = new CountingFileSystem();
    private final byte[] value = new byte[100];

    @TempDir(factory = MemoryDisk.class)
    Path root;

    @Test
    void shouldCreateAppendAndClose() {
        new Work("create, append and close")
                .count(this::fileCounters, 1, this::openAppendAndClose)
                .assertAtMost(FSYNCS, 18)
                .assertAtMost(FILE_CALLS, 228);
    }

    @Test
    void shouldReopenAppendAndClose() {
        openAppendAndClose();

        new Work("reopen, append and close")
                .count(this::fileCounters, 1, this::openAppendAndClose)
                .assertAtMost(FSYNCS, 9)
                .assertAtMost(FILE_CALLS, 298);
    }

    // A shared log would run its first maintenance cycle on another thread, or not at all if it is closed first.
    private void openAppendAndClose() {
        final LogStore store = openStore(root, counted.wrap(new OrdinaryDisk()), LogStoreConfig.defaults());
        try (Log log = StandaloneLogs.open(store, Unflushed.CONFIG, false)) {
            log.append(value);
        }
    }

    @Test
    void shouldAppendARecord() {
        measure("append a record", log -> log.append(value))
                .assertAtMost(FILE_CALLS, 0)
                .assertAtMost(HEAP_BYTES, 0);
    }

    @Test
    void shouldAppendASmallBatch() {
        measure("append a batch of 10 records", appendingBatch(10))
                .assertAtMost(FILE_CALLS, 0.01)
                .assertAtMost(HEAP_BYTES, 0);
    }

    @Test
    void shouldAppendALargeBatch() {
        measure("append a batch of 100 records", appendingBatch(100))
                .assertAtMost(FILE_CALLS, 0.01)
                .assertAtMost(HEAP_BYTES, 0);
    }

    @Test
    void shouldAppendAndFlush() {
        measure("append and flush", log -> {
                    log.append(value);
                    log.flush();
                })
                .assertAtMost(FSYNCS, 1)
                .assertAtMost(WRITES, 2)
                .assertAtMost(FILE_CALLS, 3)
                .assertNoneOrAtMost(HEAP_BYTES, 20);
    }

    // The in-memory disk may be too small. Nothing is flushed, so that a slow disk does not delay the test.
    @Test
    void shouldMapTheFirst128MiB(@TempDir Path directory) {
        final LogStoreConfig config =
                LogStoreConfig.builder().flushBytes(LogConfig.UNLIMITED).build();
        final LogStore store = openStore(directory, counted.wrap(new OrdinaryDisk()), config);
        try {
            final Log log = openShared(store);
            final byte[] large = new byte[1024];
            new Work("append the first 128 MiB")
                    .count(this::fileCounters, 1, () -> {
                        while (log.sizeBytes() < 128 << 20) {
                            log.maintain();
                            repeat(log, each -> each.append(large));
                        }
                    })
                    .assertAtMost(MAPPINGS, 9);
        } finally {
            store.abandon();
        }
    }

    private Consumer<Log> appendingBatch(int records) {
        final BatchBuilder batch = new BatchBuilder(16 << 10);
        return log -> {
            batch.reset();
            for (int i = 0; i < records; i++) {
                batch.append(0, null, value);
            }
            log.append(batch);
        };
    }

    /**
     * Counts the caller's work, without the maintenance between the rounds. Counting calls allocates, so the heap is
     * measured on a second log. Its median round counts, because the JVM and a growing log allocate now and then.
     */
    private Work measure(String name, Consumer<Log> operation) {
        final Work work = new Work(name);
        final long[] heapBytes = new long[ROUNDS];
        try (Log forCalls = openShared("calls", counted.wrap(new OrdinaryDisk()));
                Log forHeap = openShared("heap", new OrdinaryDisk())) {
            // The first operations load classes, and open and map files.
            repeat(forCalls, operation);
            repeat(forHeap, operation);
            for (int i = 0; i < ROUNDS; i++) {
                forCalls.maintain();
                forHeap.maintain();
                work.count(this::fileCounters, OPERATIONS_PER_ROUND, () -> repeat(forCalls, operation));
                final long before = threads.getCurrentThreadAllocatedBytes();
                repeat(forHeap, operation);
                heapBytes[i] = threads.getCurrentThreadAllocatedBytes() - before;
            }
        }
        Arrays.sort(heapBytes);
        work.add(HEAP_BYTES, heapBytes[ROUNDS / 2] * ROUNDS);
        return work;
    }

    private static void repeat(Log log, Consumer<Log> operation) {
        for (int i = 0; i < OPERATIONS_PER_ROUND; i++) {
            operation.accept(log);
        }
    }

    private Map<String, Long> fileCounters() {
        return Work.countersOf(counted);
    }

    private static LogStore openStore(Path directory, FileSystem disk, LogStoreConfig config) {
        return LogStore.open(directory, config, disk, () -> 0, () -> 0);
    }

    private Log openShared(String name, FileSystem disk) {
        return openShared(openStore(root.resolve(name), disk, LogStoreConfig.defaults()));
    }

    /** Opens a log as {@link Log#open(Path)} does, but leaves its maintenance to the caller. */
    private static Log openShared(LogStore store) {
        final Log log = StandaloneLogs.open(store, Unflushed.CONFIG, true);
        store.cycles().stopBackground();
        log.maintain();
        return log;
    }

    /** The real file system, with fixed answers where the machine would otherwise change what a log does. */
    private static final class OrdinaryDisk extends ForwardingFileSystem {
        OrdinaryDisk() {
            super(new SystemFileSystem());
        }

        @Override
        public String bootId() {
            return "boot";
        }

        @Override
        public String mountId(Path directory) {
            return "mount";
        }

        @Override
        public long usableBytes(Path directory) {
            return 1L << 40;
        }

        @Override
        public long totalBytes(Path directory) {
            return 1L << 40;
        }

        @Override
        public boolean hasStableFileKeys(Path directory) {
            return true;
        }

        @Override
        public boolean isCopyOnWrite(Path directory) {
            return false;
        }

        @Override
        public boolean canMap(Path directory) {
            return true;
        }

        @Override
        public int spareMappedFiles() {
            return Integer.MIN_VALUE;
        }
    }
}
