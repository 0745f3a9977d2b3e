package io.tidemark.coordination.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

class SilentSessionsTest {
    private final SilentSessions silent = new SilentSessions();
    private long nowMs;

    /** Polls every 250 ms, and returns the time until the first report or -1. */
    private long msUntilReport(String server, LongFunction<SilentSessions.Row> row, long limitMs) {
        for (long beganMs = nowMs; nowMs - beganMs <= limitMs; nowMs += 250) {
            List<Operation> reports = silent.observe(server, List.of(row.apply(nowMs)), nowMs * 1_000_000);
            if (!reports.isEmpty()) {
                return nowMs - beganMs;
            }
        }
        return -1;
    }

    private static SilentSessions.Row silentRow(long ms) {
        return new SilentSessions.Row(7, 1, 4_000, false);
    }

    @Test
    void shouldWaitForTheWholeTimeWhateverTheDatabaseClockSays() {
        assertEquals(4_000, msUntilReport("a", ms -> new SilentSessions.Row(7, 1, 4_000, ms % 500 == 0), 9_000));
    }

    @Test
    void shouldNotReportASessionThatIsRenewed() {
        assertEquals(-1, msUntilReport("a", ms -> new SilentSessions.Row(7, ms / 3_000, 4_000, true), 20_000));
    }

    @Test
    void shouldStartAgainAfterAnOutageOrOnAnotherServer() {
        assertEquals(-1, msUntilReport("a", SilentSessionsTest::silentRow, 3_000));
        silent.reset();
        assertEquals(-1, msUntilReport("a", SilentSessionsTest::silentRow, 3_000));
        assertEquals(4_000, msUntilReport("b", SilentSessionsTest::silentRow, 9_000));
    }

    @Test
    void shouldCountAStallAsOneSecond() {
        assertEquals(-1, msUntilReport("a", SilentSessionsTest::silentRow, 0));
        nowMs += 60_000;
        assertEquals(3_000, msUntilReport("a", SilentSessionsTest::silentRow, 9_000));
    }

    @Test
    void shouldSaveItsProgressWithAnOverdueSession() {
        assertEquals(5_000, msUntilReport("a", ms -> new SilentSessions.Row(7, 1, 40_000, true), 9_000));
    }
}
