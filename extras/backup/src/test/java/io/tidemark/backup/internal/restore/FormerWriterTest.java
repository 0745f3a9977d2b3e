package io.tidemark.backup.internal.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.BackupException;
import io.tidemark.log.RemoteSummary;
import java.time.Instant;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** How long a restore waits for a writer whose interval is a minute, unless a test says otherwise. */
class FormerWriterTest implements FormerWriter.Timer {
    private static final long INTERVAL_MS = 60_000;
    private static final long LEASE_MS = 180_000;

    private long nowMs;

    @Override
    public long wallMs() {
        return nowMs;
    }

    @Override
    public long elapsedMs() {
        return nowMs;
    }

    @Override
    public void sleep(long ms) {
        nowMs += ms;
    }

    private static RemoteSummary manifest(long updatedMs, long leaseMs) {
        final Map<String, Long> positions = leaseMs == 0 ? Map.of() : Map.of("lease-" + leaseMs, 0L);
        return new RemoteSummary("backup", 0, 1, 1, Instant.ofEpochMilli(updatedMs), 1, Map.of(), positions, 0, 0);
    }

    private long waitFor(Supplier<RemoteSummary> manifest) throws InterruptedException {
        nowMs = 0;
        FormerWriter.awaitEnd("former", manifest, this);
        return nowMs;
    }

    @Test
    void shouldCountTheSilenceOfAKilledWriterFromItsLastWrite() throws InterruptedException {
        assertEquals(70_000, waitFor(() -> manifest(-30_000, LEASE_MS)));
        assertEquals(0, waitFor(() -> manifest(-100_000, LEASE_MS)));
    }

    @Test
    void shouldLimitTheWaitIfTheClockWasAhead() throws InterruptedException {
        assertEquals(100_000, waitFor(() -> manifest(170_000, LEASE_MS)));
    }

    @Test
    void shouldNotTakeTheEndOfTheWaitForTheEndOfTheWriter() throws InterruptedException {
        // An interval of 10 minutes needs 910 seconds of silence.
        final long leaseMs = 1_260_000;

        final BackupException failure = assertThrows(BackupException.class, () -> waitFor(() -> manifest(0, leaseMs)));

        assertEquals(300_000, nowMs);
        assertTrue(failure.getMessage().contains("a start at 1970-01-01T00:15:10Z or later"), failure::getMessage);
        assertTrue(failure.getMessage().contains("tidemark backup restore"), failure::getMessage);
        assertThrows(BackupException.class, () -> waitFor(() -> manifest(-300_000, leaseMs)));
        assertEquals(300_000, waitFor(() -> manifest(-610_000, leaseMs)));
        assertEquals(0, waitFor(() -> manifest(-910_000, leaseMs)));
    }

    @Test
    void shouldContinueWhenTheWriterClosesOrIsKilledMeanwhile() throws InterruptedException {
        assertEquals(5_000, waitFor(() -> nowMs < 5_000 ? manifest(0, LEASE_MS) : manifest(5_000, 0)));
        assertEquals(160_000, waitFor(() -> manifest(nowMs < INTERVAL_MS ? 0 : INTERVAL_MS, LEASE_MS)));
    }

    @Test
    void shouldFailAfterTheLeaseIfTheWriterRenewsIt() {
        final BackupException failure = assertThrows(
                BackupException.class, () -> waitFor(() -> manifest(nowMs / INTERVAL_MS * INTERVAL_MS, LEASE_MS)));

        assertTrue(failure.getMessage().contains("the former instance is running"), failure::getMessage);
        assertEquals(LEASE_MS, nowMs);
    }
}
