package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** the maintenance thread of a standalone log never stops silently. */
@Timeout(value = 60, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("windows")
class StandaloneLogRunnerTest {
    @TempDir
    Path directory;

    private static List<Thread> threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("tidemark-log-maintenance"))
                .toList();
    }

    // The host interrupts all threads. The maintenance thread must clear the flag to park again.
    @Test
    void shouldContinueAfterAnInterrupt() {
        final Set<Thread> others = Set.copyOf(threads());
        try (Log log = Log.open(directory)) {
            final Thread own = threads().stream()
                    .filter(thread -> !others.contains(thread))
                    .findAny()
                    .orElseThrow();
            own.interrupt();
            while (own.isInterrupted() || own.getState() != Thread.State.TIMED_WAITING) {
                Thread.onSpinWait();
            }
            log.append(new byte[10]);
            assertFalse(log.isFailed());
        }
        assertEquals(
                List.of(),
                threads().stream().filter(each -> !others.contains(each)).toList());
    }

    // The state is unknown after an Error other than a lack of memory, so all later appends fail.
    @Test
    void shouldFailTheLogAfterAnError() {
        final FaultyFileSystem disk = new FaultyFileSystem();
        final LogStore store = LogStore.open(
                directory,
                LogStoreConfig.builder().checkpointInterval(Duration.ZERO).build(),
                disk,
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE);
        final Log log = StandaloneLogRunner.openStandalone(
                store, LogConfig.builder().segmentBytes(1 << 20).build(), true);
        log.append(new byte[10]);
        disk.failAll(Call.OPEN, file -> file.toString().contains("recovery-points"), new LinkageError("injected"));
        try {
            // Makes another checkpoint due, in case the first has been written.
            log.flush();
        } catch (final StorageException e) {
            assertTrue(log.isFailed(), e::toString);
        }
        while (!log.isFailed()) {
            Thread.onSpinWait();
        }
        assertThrows(StorageException.class, () -> log.append(new byte[10]));
        disk.heal();
        log.close();
        try (Log again = Log.open(directory)) {
            assertEquals(1, again.logEndOffset());
        }
    }

    @Test
    void shouldApplyRetentionWhileSeveralThreadsAppend() throws InterruptedException {
        final LogConfig config = LogConfig.builder()
                .segmentBytes(4096)
                .batchBytesMax(4096)
                .retentionBytes(4096)
                .build();
        try (Log log = Log.openShared(
                directory,
                config,
                LogStoreConfig.builder().retentionInterval(Duration.ZERO).build())) {
            final Runnable appends = () -> IntStream.range(0, 50).forEach(i -> log.append(new byte[100]));
            final Thread other = new Thread(appends);
            other.start();
            appends.run();
            other.join();
            while (log.logStartOffset() == 0) {
                Thread.onSpinWait();
            }
            assertEquals(100, log.logEndOffset());
        }
    }
}
