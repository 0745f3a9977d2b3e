package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Maintenance runs the trim of a truncation at each step of the next truncation, a deletion or an open. */
class TruncationRaceTest {
    private static final Path DATA = Path.of("/data");
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(4, 2);
    private static final LogConfig CONFIG = Unflushed.builder()
            .segmentBytes(4096)
            .batchBytesMax(1024)
            .retentionAge(LogConfig.FOREVER)
            .build();

    /** Runs an action after a chosen change of a directory, or a look at a file. */
    private static final class Steps extends ForwardingFileSystem {
        private int left = -1;
        private Runnable action = () -> {};

        Steps(FileSystem disk) {
            super(disk);
        }

        private void step() {
            if (left-- == 0) {
                action.run();
            }
        }

        @Override
        public void rename(Path from, Path to) throws IOException {
            super.rename(from, to);
            step();
        }

        @Override
        public long sizeOf(Path path) throws IOException {
            final long size = super.sizeOf(path);
            step();
            return size;
        }

        @Override
        public boolean exists(Path path) {
            step();
            return super.exists(path);
        }

        @Override
        public boolean delete(Path path) throws IOException {
            final boolean existed = super.delete(path);
            step();
            return existed;
        }
    }

    private static LogStore open(FileSystem disk) {
        return LogStore.open(DATA, LogStoreConfig.defaults(), disk, () -> 0, () -> 0);
    }

    // An end of 0 removes the segment, 3 shortens it again, and 6 deletes it as the oldest one.
    @ParameterizedTest
    @ValueSource(ints = {0, 3, 6})
    void shouldKeepTheLaterChange(int end) {
        for (int step = 0; changeWithTrimAt(step, end); step++) {
            assertTrue(step < 1000);
        }
    }

    // With 60 records, the truncated segment has been closed, and has a summary.
    @ParameterizedTest
    @ValueSource(ints = {10, 60})
    void shouldOpenALogWhoseTrimIsPending(int records) {
        for (int step = 0; openWithTrimAt(step, records); step++) {
            assertTrue(step < 1000);
        }
    }

    private static boolean openWithTrimAt(int step, int records) {
        final Steps disk = new Steps(new MemoryFileSystem(4096));
        try (LogStore store = open(disk)) {
            final Log log = store.openLog(ORDERS, TOPIC, CONFIG);
            final var cleanup = log.core().owners().context().cleanup();
            for (int i = 0; i < records; i++) {
                log.append(new byte[100]);
            }
            log.flush();
            try (LogSlice lease = new LogSlice()) {
                assertTrue(log.read(0, 1024, 1, lease));
                log.truncateTo(6);
                log.append(new byte[100]);
                log.close();
            }
            disk.action = () -> assertDoesNotThrow(() -> cleanup.run(DATA));
            disk.left = step;
            assertEquals(7, store.openLog(ORDERS, TOPIC, CONFIG).logEndOffset(), "step=" + step);
            final boolean hasTrimmed = disk.left < 0;
            disk.left = -1;
            return hasTrimmed;
        }
    }

    private static boolean changeWithTrimAt(int step, int end) {
        final Steps disk = new Steps(new MemoryFileSystem(4096));
        final String what = "step=" + step;
        final boolean hasTrimmed;
        try (LogStore store = open(disk)) {
            final Log log = store.openLog(ORDERS, TOPIC, CONFIG);
            for (int i = 0; i < 10; i++) {
                log.append(new byte[100]);
            }
            log.truncateTo(6);
            final CompletableFuture<Integer> trim = new CompletableFuture<>();
            disk.action = () -> {
                try {
                    trim.complete(log.core().owners().context().cleanup().run(DATA));
                } catch (final IOException e) {
                    trim.completeExceptionally(e);
                }
            };
            disk.left = step;
            assertEquals(end, end == 6 ? log.deleteRecordsBefore(end) : log.truncateTo(end), what);
            hasTrimmed = disk.left < 0;
            disk.left = -1;
            assertFalse(trim.isCompletedExceptionally(), () -> what + ", " + trim);
            if (end == 3) {
                // Only the marker hides the truncated batches from other processes, and from earlier releases.
                assertTrue(disk.exists(DATA.resolve("orders-0/00000000000000000000.truncated")), what);
            }
            store.abandon();
        }
        try (LogStore store = open(disk)) {
            final Log log = store.openLog(ORDERS, TOPIC, CONFIG);
            assertEquals(List.of(end == 6 ? 6L : 0L, (long) end), List.of(log.logStartOffset(), log.logEndOffset()));
        }
        return hasTrimmed;
    }
}
