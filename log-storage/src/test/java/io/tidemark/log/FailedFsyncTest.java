package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.replica.BrokerLife;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica has flushed 10 records, and the fsync of 10 more fails. */
class FailedFsyncTest {
    private static final TopicPartition NAME = new TopicPartition("t", 0);
    private static final LogConfig CONFIG = LogConfig.builder()
            .durability(LogDurability.PAGE_CACHE)
            .segmentBytes(64 * 1024)
            .batchBytesMax(8 * 1024)
            .build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem disk = new FaultyFileSystem();
    private LogStore store;

    private LogStore open(String name) {
        return LogStore.open(root.resolve(name), LogStoreConfig.defaults(), disk, time.epochClock(), time.nanoClock());
    }

    private static Log replica(LogStore of) {
        return of.openReplica(NAME, new UUID(1, 2), CONFIG, () -> Log.NO_OFFSET);
    }

    private BrokerLife life() {
        return store.replicas().life();
    }

    private static void append(Log log, int count) {
        final byte[] value = new byte[5000];
        Arrays.fill(value, (byte) 7);
        for (int i = 0; i < count; i++) {
            log.append(value);
        }
    }

    private void failSegments() {
        disk.failAll(Call.FORCE, file -> file.toString().endsWith(".log"), new IOException("EIO"));
    }

    // The unflushed records are in two segments.
    @BeforeEach
    void failAnFsync() {
        store = open("data");
        life().bind("cluster", 1);
        life().beginIncarnation(1);
        final Log log = replica(store);
        append(log, 10);
        log.flush();
        append(log, 10);
        failSegments();
        assertThrows(StorageException.class, log::flush);
        assertFalse(log.replica().retention().mayHaveLostFlushedRecords());
        assertTrue(life().lacksOnlyUnflushed(NAME));
    }

    @AfterEach
    void close() {
        disk.heal();
        store.close();
    }

    private long recordsAfterAPowerFailure() throws IOException {
        disk.writeDurableImage(root.resolve("data"), root.resolve("image"));
        disk.reboot("later");
        try (LogStore image = open("image")) {
            return replica(image).read(0, 100).size();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWriteTheUnflushedRecordsAgainWhenItOpens(boolean hasMarker) throws IOException {
        store.closeLog(NAME);
        disk.heal();
        if (!hasMarker) {
            assertTrue(disk.delete(root.resolve("data/t-0/tidemark.failed")));
        }

        assertEquals(20, replica(store).logEndOffset());

        assertEquals(List.of(), life().lostLogs());
        assertEquals(20, recordsAfterAPowerFailure());
    }

    @Test
    void shouldNotOpenWhileTheDiskKeepsFailing() throws IOException {
        store.closeLog(NAME);
        assertThrows(StorageException.class, () -> replica(store));
        assertThrows(StorageException.class, () -> replica(store));
        disk.heal();

        assertEquals(20, replica(store).logEndOffset());
        assertEquals(20, recordsAfterAPowerFailure());
    }

    @Test
    void shouldDropOnlyUnflushedRecordsIfTheirPagesAreGone() throws IOException {
        store.closeLog(NAME);
        disk.heal();
        disk.dropUnwrittenPages();

        assertEquals(10, replica(store).logEndOffset());

        assertEquals(List.of(NAME), life().lostLogs());
        life().forgetUnflushed(NAME);
        assertEquals(List.of(), life().lostLogs());
        assertEquals(10, recordsAfterAPowerFailure());
    }

    // No checkpoint covers the flushed records yet.
    @Test
    void shouldKeepTheLossIfFlushedRecordsAreMissing() throws IOException {
        store.closeLog(NAME);
        disk.heal();
        try (var files = Files.list(root.resolve("data/t-0"))) {
            for (final Path file : files.toList()) {
                if (file.toString().endsWith(".log")) {
                    disk.delete(file);
                }
            }
        }

        assertEquals(0, replica(store).logEndOffset());

        life().forgetUnflushed(NAME);
        assertEquals(List.of(NAME), life().lostLogs());
    }

    @Test
    void shouldRememberAcrossARestartThatOnlyUnflushedRecordsCanBeMissing() {
        store.close();
        disk.heal();
        store = open("data");

        assertEquals(20, replica(store).logEndOffset());
        assertEquals(List.of(NAME), life().lostLogs());
        assertTrue(life().lacksOnlyUnflushed(NAME));
        life().recordLoss(NAME);
        assertFalse(life().lacksOnlyUnflushed(NAME));
    }

    // A kill has left no trace of the failure, so the open does not write the pages again, and the first flush does.
    @Test
    void shouldNotFlushPagesThatWereDroppedAfterTheOpen() throws IOException {
        life().forgetLoss(NAME);
        store.abandon();
        disk.heal();
        disk.restartProcess();
        store = open("data");
        final Log log = replica(store);
        assertEquals(20, log.logEndOffset());
        disk.dropUnwrittenPages();

        assertThrows(StorageException.class, log::flush);

        assertTrue(log.flushedOffset() <= 10);
        store.closeLog(NAME);
        assertEquals(10, replica(store).logEndOffset());
    }
}
