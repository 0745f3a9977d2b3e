package io.tidemark.tools.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows a host's reports through a real mapped file into the ledgers. */
class HostTrackerTest {
    @TempDir
    Path directory = Path.of("");

    @Test
    void shouldDetectTheLossOfARecordAcknowledgedJustBeforeTheKill() {
        SendLedger ledger = new SendLedger(3, 1, 1);
        HostTracker tracker = new HostTracker(HostChannel.create(directory, 1), ledger, 0);
        HostChannel host = HostChannel.open(directory, 1);
        host.reportSent(0, 0);
        host.reportSent(1, 0);
        host.reportLocalRecords(2);
        host.reportAcknowledged(0, 0);

        assertEquals(new DemoResult.Embedded(2, 1, 1), tracker.onKilled());

        ReadLedger nothingRead = new ReadLedger(ledger, new DemoInput("run", List.of("x".getBytes(UTF_8)), 0));
        assertEquals(1, nothingRead.verdict().lost());
        assertEquals(0, ledger.inFlight());
        assertEquals(2, HostChannel.open(directory, 1).firstNumber());
    }

    @Test
    @Tag("slow")
    void shouldHoldAWholeWindowOfFailuresAcrossTheEndOfTheRing() {
        SendLedger ledger = new SendLedger(3 * Sender.WINDOW, 1, 1);
        HostTracker tracker = new HostTracker(HostChannel.create(directory, 1), ledger, 0);
        HostChannel host = HostChannel.open(directory, 1);
        String message = "timed out ".repeat(100);

        for (int first = 0; first < ledger.total(); first += Sender.WINDOW) {
            for (int number = first; number < first + Sender.WINDOW; number++) {
                host.reportSent(number, 0);
                host.reportFailed(number, message);
            }
            tracker.poll();
            assertEquals(first + Sender.WINDOW, ledger.failed());
        }
        assertTrue(String.valueOf(ledger.firstFailure()).contains("timed out"));
    }
}
