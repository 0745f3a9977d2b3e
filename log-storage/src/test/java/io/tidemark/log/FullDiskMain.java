package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Consumes a standalone log on a small disk whose blocks and inodes another program takes before every step. */
final class FullDiskMain {
    private static final LogConfig CONFIG = Unflushed.builder()
            .segmentBytes(1 << 16)
            .batchBytesMax(1 << 15)
            .retentionAge(Duration.ofHours(1))
            .build();
    private static final int RECORDS = 60;

    private final FileSystem disk;
    private final Path data;
    private final Path other;
    private final AtomicLong nowNs = new AtomicLong();
    private int otherFiles;
    private LogStore store;

    FullDiskMain(FileSystem disk, Path mount) {
        this.disk = disk;
        data = mount.resolve("data");
        other = mount.resolve("other");
    }

    public static void main(String[] arguments) throws IOException {
        new FullDiskMain(new SystemFileSystem(), Path.of(arguments[0])).run();
        System.out.println("done");
    }

    void run() throws IOException {
        for (int variant = 0; variant < 4; variant++) {
            consume(variant % 2 == 0, variant >= 2);
            Directories.deleteAll(disk, other);
            Directories.deleteAll(disk, data);
        }
    }

    private Log open() {
        store = LogStore.open(
                data,
                LogStoreConfig.builder().reserveBytes(0).build(),
                disk,
                () -> nowNs.get() / 1_000_000,
                nowNs::get);
        return StandaloneLogs.open(store, CONFIG, false);
    }

    private void fill() throws IOException {
        try (FileHandle file = disk.open(other.resolve("large"), OpenMode.WRITE)) {
            assertThrows(NoSpaceException.class, () -> {
                while (true) {
                    file.write(ByteBuffer.allocate(4096), file.size());
                }
            });
        }
        assertThrows(NoSpaceException.class, () -> {
            while (true) {
                disk.open(other.resolve("empty-" + otherFiles++), OpenMode.CREATE)
                        .close();
            }
        });
    }

    private Log reopen(Log log, boolean isKilled) throws IOException {
        fill();
        if (isKilled) {
            store.abandon();
        } else {
            log.close();
        }
        fill();
        final Log again = open();
        assertEquals(!isKilled, store.wasCleanlyStopped());
        return again;
    }

    private void consume(boolean isKilled, boolean usesRetention) throws IOException {
        disk.createDirectories(other);
        disk.open(other.resolve("large"), OpenMode.CREATE).close();
        Log log = open();
        for (int i = 0; i < RECORDS; i++) {
            log.append(new byte[10_000]);
        }
        log.flush();
        for (int offset = 1; offset < 30; offset++) {
            if (offset % 4 == 1) {
                log = reopen(log, isKilled);
            }
            assertEquals(offset - 1, log.logStartOffset());
            assertEquals(offset - 1, log.positions().committed("reader").orElse(0));
            assertEquals(RECORDS - offset, log.read(offset, RECORDS).size());
            fill();
            log.positions().commit("reader", offset);
            fill();
            assertEquals(offset, log.positions().deleteConsumedRecords());
            fill();
            log.maintain();
        }
        fill();
        if (usesRetention) {
            for (int i = 0; i < 3; i++) {
                nowNs.addAndGet(Duration.ofHours(2).toNanos());
                log.maintain();
            }
        } else {
            log.deleteRecordsBefore(RECORDS);
        }
        assertEquals(RECORDS, log.logStartOffset());
        assertEquals(RECORDS, log.append(new byte[10_000]));
        log.flush();
        try (Log again = reopen(log, isKilled)) {
            assertEquals(1, again.read(RECORDS, 9).size());
            assertFalse(again.isFailed());
        }
    }
}
