package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that fails for lack of memory keeps its records, and does not count as lost. */
class ReplicaOutOfMemoryTest {
    private static final TopicPartition NAME = new TopicPartition("t", 0);
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(16 * 1024).batchBytesMax(8 * 1024).build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final OutOfMemoryError error = new OutOfMemoryError("injected");

    private LogStore open(int number) {
        return LogStore.open(
                root.resolve("data" + number), LogStoreConfig.defaults(), disk, time.epochClock(), time.nanoClock());
    }

    private static Log create(LogStore store) {
        store.replicas().life().bind("cluster", 1);
        store.replicas().life().beginIncarnation(1);
        final Log log = replica(store);
        log.append(new byte[6000]);
        return log;
    }

    private static Log replica(LogStore store) {
        return store.openReplica(NAME, new UUID(1, 2), CONFIG, () -> Log.NO_OFFSET);
    }

    @Test
    void shouldKeepItsRecordsAfterAnErrorAtAnyCallOfARollOrATruncation() {
        int failedLogs = 0;
        for (int call = 1; disk.failures() == call - 1; call++) {
            try (LogStore store = open(call)) {
                final Log log = create(store);
                disk.failAt(call, error);
                final long kept = rollAndTruncate(log);
                disk.heal();
                failedLogs += log.isFailed() ? 1 : 0;
                assertFalse(log.replica().retention().mayHaveLostRecords(), "call=" + call);
                store.closeLog(NAME);

                assertTrue(replica(store).logEndOffset() >= kept, "call=" + call);
                assertEquals(List.of(), store.replicas().life().lostLogs(), "call=" + call);
            }
        }
        assertTrue(failedLogs > 10, "failed logs=" + failedLogs);
    }

    /** Returns the offset below which no record may be missing. */
    private static long rollAndTruncate(Log log) {
        long kept = 1;
        try {
            while (kept < 7) {
                kept = log.append(new byte[6000]) + 1;
            }
            log.flush();
            kept = 3;
            return log.truncateTo(kept);
        } catch (final OutOfMemoryError | StorageException injected) {
            return kept;
        }
    }

    @Test
    void shouldRecordALossIfTheDiskFailsToo() {
        try (LogStore store = open(0)) {
            final Log log = create(store);
            log.replica().suspect(new InternalError(error));
            log.replica().suspect(new InternalError("a page cannot be read"));

            assertTrue(log.replica().retention().mayHaveLostRecords());
            assertEquals(List.of(NAME), store.replicas().life().lostLogs());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldStopCleanlyOnlyIfTheLogWasFlushedAfterAll(boolean isReopened) {
        try (LogStore store = open(0)) {
            create(store).replica().suspect(new InternalError(error));
            if (isReopened) {
                store.closeLog(NAME);
                assertEquals(1, replica(store).logEndOffset());
            }
        }
        try (LogStore store = open(0)) {
            assertEquals(isReopened, store.wasCleanlyStopped());
        }
    }
}
