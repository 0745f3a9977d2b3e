package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Flips a bit or zeroes a sector among the flushed records of logs whose files an operator has handled. Every record is
 * returned, or the open or the read throws, and no offset is reused.
 */
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "runs chown and mount")
class DamageAfterOperatorTest {
    private static final int LOGS = Boolean.getBoolean("tidemark.long") ? 300 : 12;
    private static final int RECORDS = 100;
    private static final int SECTOR_BYTES = 512;
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(1024).build();
    private static final LogStoreConfig STORE =
            LogStoreConfig.builder().reserveBytes(0).build();

    private final Random random = new Random(TestSeed.get());

    @TempDir(factory = MemoryDisk.class)
    Path root;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "chown -R $(id -u):$(id -g) logs",
                "chmod -R u+w logs",
                "chmod -R g+w,o-r logs",
                "find logs -exec touch {} +",
                "find logs -exec touch -d 2020-01-01 {} +",
                "mv logs x; mv x logs; for d in logs/*; do mv $d/log-0 x; mv x $d/log-0; done"
            })
    void shouldKeepOrReportEveryFlushedRecord(String command) throws Exception {
        writeLogs();
        Shell.run(root, command);
        damageAndCheck(root.resolve("logs"));
    }

    @Test
    void shouldKeepOrReportEveryFlushedRecordBehindABindMount() throws Exception {
        writeLogs();
        assumeTrue(
                Shell.tryRun(root, "mkdir pod; mount --bind logs pod") == 0, "a bind mount needs the rights of root");
        try {
            Shell.run(root, "chown -R $(id -u):$(id -g) pod");
            damageAndCheck(root.resolve("pod"));
        } finally {
            Shell.run(root, "umount -l pod");
        }
    }

    // A move to another file system makes new files, as the copy of a running log does.
    @Test
    void shouldNotTakeABadSectorBeforeIntactRecordsForTheEndOfACopy() throws Exception {
        write(root.resolve("data"), false);
        final List<SmallLog.Stored> batches = SmallLog.batches(root.resolve("data"));
        Shell.run(root, "cp -a data copy");
        for (final SmallLog.Stored batch : batches.subList(0, 90)) {
            final Path file = root.resolve("copy/log-0").resolve(batch.file().getFileName());
            final byte[] intact = Files.readAllBytes(file);
            if (batch.position() + 2 * SECTOR_BYTES < intact.length) {
                overwrite(file, batch.position() - batch.position() % SECTOR_BYTES, new byte[SECTOR_BYTES]);
                assertFalse(Log.verify(root.resolve("copy")).isIntact(), batch::toString);
                Files.write(file, intact);
            }
        }
        final SmallLog.Stored last = batches.get(RECORDS - 1);
        final Path active = root.resolve("copy/log-0").resolve(last.file().getFileName());
        overwrite(active, 0, new byte[last.position() - 1]);
        assertThrows(CorruptLogException.class, () -> Log.open(root.resolve("copy")));
    }

    /** Most are killed. Each third one has the files of release 0.4. */
    private void writeLogs() throws IOException {
        for (int i = 0; i < LOGS; i++) {
            final Path data = root.resolve("logs/" + i);
            write(data, i % 4 == 3);
            if (i % 3 == 2) {
                OriginTableTest.makeLookLikeRelease04(data);
            }
        }
    }

    private static void write(Path data, boolean isClosed) {
        final LogStore store = LogStore.open(data, STORE);
        final Log log = store.openShared("log", SMALL);
        for (int i = 0; i < RECORDS; i++) {
            SmallLog.append(log, 1, "k");
            if (i == 10) {
                log.positions().commit("reader", 5);
            }
        }
        log.flush();
        if (isClosed) {
            store.close();
        } else {
            store.abandon();
        }
    }

    private void damageAndCheck(Path logs) throws IOException {
        for (int i = 0; i < LOGS; i++) {
            final Path data = logs.resolve(String.valueOf(i));
            // Half of the damage is in the last segment, where a copy may end.
            final SmallLog.Stored batch =
                    SmallLog.batches(data).get(RECORDS - 1 - random.nextInt(random.nextBoolean() ? 4 : RECORDS));
            final boolean isSector = random.nextBoolean();
            if (isSector) {
                final int from = batch.position() - batch.position() % SECTOR_BYTES;
                overwrite(batch.file(), from, new byte[(int) Math.min(SECTOR_BYTES, Files.size(batch.file()) - from)]);
            } else {
                batch.flip(random.nextInt(batch.size()), random.nextInt(8));
            }
            check(data, "log " + i + ", " + batch + ", isSector=" + isSector);
        }
    }

    private static void check(Path data, String what) {
        try (Log log = Log.openShared(data, SMALL, STORE)) {
            assertEquals(RECORDS, log.logEndOffset(), what);
            final List<Long> offsets = new ArrayList<>();
            log.read(0, RECORDS).forEach(record -> offsets.add(SmallLog.offsetIn(record.value())));
            for (long offset = offsets.size(); offset < RECORDS; offset++) {
                offsets.add(SmallLog.offsetIn(log.read(offset, 1).get(0).value()));
            }
            assertEquals(RECORDS, offsets.stream().distinct().count(), what);
        } catch (final StorageException | InvalidBatchException reported) {
            Log.salvage(data);
            try (Log log = Log.openShared(data, SMALL, STORE)) {
                assertEquals(RECORDS, log.logEndOffset(), "after salvage, " + what);
            }
        }
    }

    private static void overwrite(Path path, long position, byte[] bytes) throws IOException {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap(bytes), position);
        }
    }
}
