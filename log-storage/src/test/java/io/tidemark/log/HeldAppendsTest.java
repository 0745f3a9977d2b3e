package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every way to flush covers the appends of a hold. */
class HeldAppendsTest {
    private static final LogConfig CONFIG = LogConfig.builder()
            .durability(LogDurability.FSYNCED)
            .segmentBytes(1 << 16)
            .batchBytesMax(1 << 15)
            .build();

    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final AtomicLong nowNs = new AtomicLong();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private Log openWithHeldAppends(Path directory, LogConfig config, boolean isShared) {
        final Log log = StandaloneLogs.open(
                LogStore.open(directory, LogStoreConfig.defaults(), disk, () -> 0, nowNs::get), config, isShared);
        log.holdAppends();
        for (int i = 0; i < 10; i++) {
            log.append(new byte[10]);
        }
        return log;
    }

    private static CompletableFuture<Void> onOtherThread(Runnable action) {
        return CompletableFuture.runAsync(action, task -> new Thread(task).start());
    }

    @Test
    void shouldMakeHeldAppendsDurableOnAnyThread() throws IOException {
        final List<Consumer<Log>> flushes =
                List.of(Log::flush, log -> log.flush(10), log -> log.positions().commit("reader", 10), Log::close);
        for (int i = 0; i < 4 * flushes.size(); i++) {
            final Consumer<Log> flush = flushes.get(i / 4);
            final Path directory = root.resolve("data-" + i);
            final Path image = root.resolve("image-" + i);
            try (Log log = openWithHeldAppends(directory, CONFIG, i % 4 < 2)) {
                if (i % 2 == 0) {
                    flush.accept(log);
                } else {
                    onOtherThread(() -> flush.accept(log)).join();
                }
                PowerFailures.writeDurableImage(disk, directory, image);
            }
            try (Log log = Log.open(image)) {
                assertEquals(10, log.read(0, 100).size(), "case=" + i);
            }
        }
    }

    @Test
    void shouldFlushHeldAppendsAtTheIntervalAndKeepHolding() {
        final LogConfig config =
                CONFIG.toBuilder().flushInterval(Duration.ofSeconds(1)).build();
        try (Log log = openWithHeldAppends(root, config, false)) {
            log.maintain();
            assertEquals(0, log.logEndOffset());
            nowNs.addAndGet(1_000_000_000);
            onOtherThread(log::maintain).join();
            assertEquals(10, log.flushedOffset());
            log.append(new byte[10]);
            assertEquals(10, log.logEndOffset());
            assertThrows(IllegalArgumentException.class, () -> log.flush(12));
        }
    }

    @Test
    void shouldThrowAtCloseIfABackgroundFlushLostHeldAppends() {
        final Log log =
                openWithHeldAppends(root, CONFIG.toBuilder().flushRecords(1).build(), false);
        disk.failAll(Call.WRITE, file -> file.toString().endsWith(".log"), new IOException("injected"));
        log.maintain();
        assertThrows(StorageException.class, log::close);
    }

    @Test
    void shouldFlushWhileTheOwnerAppendsAndRolls() {
        final AtomicLong appended = new AtomicLong();
        final int count = 20_000;
        try (Log log = Log.openSingleWriter(root, CONFIG)) {
            final CompletableFuture<Void> owner = onOtherThread(() -> {
                for (int i = 0; i < count; i++) {
                    if (i % 100 == 0) {
                        log.holdAppends();
                    } else if (i % 100 == 90) {
                        log.releaseAppends();
                    }
                    assertEquals(i, log.append(new byte[] {(byte) i}));
                    appended.set(i + 1);
                }
            });
            while (!owner.isDone()) {
                final long before = appended.get();
                log.flush();
                assertTrue(log.flushedOffset() >= before);
            }
            owner.join();
            final List<LogRecord> records = log.read(0, count);
            assertEquals(count, records.size());
            records.forEach(record -> assertEquals((byte) record.offset(), record.value()[0]));
        }
    }
}
