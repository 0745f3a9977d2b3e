package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.layout.LogFile;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker's store recovers each small replica once after a kill, and leaves its flush for later. */
class KilledReplicasTest {
    private static final int LOGS = 20;
    private static final UUID TOPIC = new UUID(1, 2);
    private static final LogConfig CONFIG = Unflushed.CONFIG;

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final List<Long> recoveredEnds = new ArrayList<>();
    private LogStore store;

    @BeforeEach
    void fillAndKill() {
        store = open("data", disk);
        store.replicas().life().bind("cluster", 1);
        store.replicas().life().beginIncarnation(1);
        for (int i = 0; i < LOGS; i++) {
            replica(store, i).append(new byte[100]);
        }
        restart();
    }

    @AfterEach
    void kill() {
        store.abandon();
    }

    private void restart() {
        kill();
        store = open("data", disk);
        store.replicas().life().lostLogs();
    }

    private LogStore open(String name, FaultyFileSystem files) {
        return LogStore.open(root.resolve(name), LogStoreConfig.defaults(), files, time.epochClock(), time.nanoClock());
    }

    private static Log replica(LogStore in, int number) {
        return in.openReplica(new TopicPartition("t", number), TOPIC, CONFIG, () -> Log.NO_OFFSET);
    }

    private void recoverAll() {
        final RecoveryListener listener = new RecoveryListener() {
            @Override
            public void recovered(TopicPartition partition, RecoveryReport report, long end, int done, int total) {
                recoveredEnds.add(end);
            }

            @Override
            public void failed(TopicPartition partition, StorageException failure, int done, int total) {}
        };
        assertEquals(0, store.recoverAll(CONFIG, Runnable::run, listener));
    }

    private long fsyncs() {
        return disk.calls(Call.FORCE) + disk.calls(Call.SYNC_DIRECTORY);
    }

    private LogStore afterPowerFailure() throws IOException {
        PowerFailures.writeDurableImage(disk, root.resolve("data"), root.resolve("image"));
        final FaultyFileSystem rebooted = new FaultyFileSystem();
        rebooted.reboot("after");
        return open("image", rebooted);
    }

    @Test
    void shouldNeedTwoFsyncsAndFewCallsForEachLog() {
        final long fsyncs = fsyncs();
        final long calls = disk.calls();
        final long readBytes = disk.readBytes();
        recoverAll();
        recoverAll();
        for (int i = 0; i < LOGS; i++) {
            assertEquals(1, replica(store, i).logEndOffset());
        }

        assertEquals(Collections.nCopies(LOGS, 1L), recoveredEnds);
        assertEquals(2 * LOGS, fsyncs() - fsyncs);
        assertTrue(disk.calls() - calls <= 25 * LOGS, "calls=" + (disk.calls() - calls));
        assertTrue(disk.readBytes() - readBytes <= 300_000 * LOGS, "bytes=" + (disk.readBytes() - readBytes));
    }

    @Test
    void shouldMakeTheDirectoryDurableWithTheFirstFlush() throws IOException {
        recoverAll();
        final Log log = replica(store, 3);
        assertEquals(0, log.flushedOffset());
        log.flush();

        try (LogStore later = afterPowerFailure()) {
            assertEquals(1, replica(later, 3).logEndOffset());
        }
    }

    @Test
    void shouldFlushTheLogsThatWereNeverOpenedAtACleanStop() throws IOException {
        recoverAll();
        assertFalse(store.delete(new TopicPartition("t", 3), new UUID(9, 9)));
        store.close();

        try (LogStore later = afterPowerFailure()) {
            assertTrue(later.wasCleanlyStopped());
            final Log log = replica(later, 3);
            assertEquals(1, log.logEndOffset());
            assertFalse(log.recoveryReport().scanned());
        }
    }

    @Test
    void shouldNotCreateARemovedLogAgainAtTheClose() throws IOException {
        recoverAll();
        disk.rename(root.resolve("data/t-3"), root.resolve("moved"));
        store.close();

        assertFalse(Files.exists(root.resolve("data/t-3")));
    }

    @Test
    void shouldStartEmptyAfterADeletionOrWithAnotherTopicId() {
        recoverAll();
        assertTrue(store.delete(new TopicPartition("t", 3), TOPIC));

        assertEquals(0, replica(store, 3).logEndOffset());
        assertEquals(
                0,
                store.openReplica(new TopicPartition("t", 4), new UUID(9, 9), CONFIG, () -> 0)
                        .logEndOffset());
    }

    @Test
    void shouldRecordALossBeforeTheLogIsOpened() throws IOException {
        replica(store, 3).flush();
        time.pass(Duration.ofMinutes(1));
        store.maintain();
        restart();
        Files.write(root.resolve("data/t-3").resolve(LogFile.SEGMENT.nameAt(0)), new byte[0]);
        recoverAll();

        assertEquals(
                List.of(new TopicPartition("t", 3)), store.replicas().life().lostLogs());
    }
}
