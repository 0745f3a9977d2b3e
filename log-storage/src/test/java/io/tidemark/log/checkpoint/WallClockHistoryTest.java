package io.tidemark.log.checkpoint;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests file ages under a wall clock that jumps. */
class WallClockHistoryTest {
    private static final long MINUTE = 60_000;
    private static final long HOUR = 60 * MINUTE;
    private static final long YEAR = 365 * 24 * HOUR;

    // D-10: ages are never overestimated. If the clock never repeats a time, they are underestimated by at most two
    // minutes.
    @Test
    @Tag("slow")
    void shouldNeverTakeAFileForOlderThanItIs() {
        final long seed = Long.getLong("tidemark.seed", 23);
        System.out.println("WallClockHistoryTest: seed=" + seed + "; replay with -Dtidemark.seed=" + seed);
        final Random random = new Random(seed);
        for (int run = 0; run < 300; run++) {
            final boolean isForwardsOnly = run % 2 == 0;
            WallClockHistory history = WallClockHistory.NONE;
            final List<long[]> files = new ArrayList<>();
            long nowMs = 0;
            long aheadMs = 50 * YEAR;
            for (int step = 0; step < 40; step++) {
                if (random.nextInt(4) == 0) {
                    final long by = (long) (random.nextDouble() * new long[] {20_000, HOUR, YEAR}[random.nextInt(3)]);
                    aheadMs += isForwardsOnly || random.nextBoolean() ? by : -by;
                }
                history = WallClockHistory.parse(
                        history.with(nowMs, nowMs + aheadMs).encode());
                for (int i = 0; i < 3; i++) {
                    nowMs += random.nextInt(5 * (int) HOUR);
                    files.add(new long[] {nowMs, nowMs + aheadMs});
                }
                for (final long[] file : files) {
                    final long found = history.timeOf(file[1], nowMs);
                    final String what = "run=" + run + ", written=" + file[0] + ", found=" + found + ", now=" + nowMs;
                    assertTrue(found >= file[0] && found <= nowMs, what);
                    assertTrue(!isForwardsOnly || found <= file[0] + 2 * MINUTE, what);
                }
            }
        }
    }

    // A file modified while the store was closed is dated to the next start.
    @Test
    void shouldPlaceWhatItDidNotSeeAtTheNextStart() {
        final WallClockHistory history =
                WallClockHistory.NONE.with(0, YEAR).with(HOUR, YEAR + 5 * HOUR).with(2 * HOUR, YEAR + 9 * HOUR);
        assertEquals(0, history.timeOf(YEAR - 2 * MINUTE, 3 * HOUR));
        assertEquals(HOUR, history.timeOf(YEAR + 3 * HOUR, 3 * HOUR));
        assertEquals(2 * HOUR, history.timeOf(YEAR + 8 * HOUR, 3 * HOUR));
        assertEquals(3 * HOUR, history.timeOf(2 * YEAR, 3 * HOUR));
        assertEquals(3 * HOUR, history.timeOf(Long.MAX_VALUE, 3 * HOUR));
        assertEquals(7, WallClockHistory.NONE.timeOf(YEAR, 7));
    }

    // Only a clock jump adds an entry. Evicting the oldest entry lowers the age of its files.
    @Test
    void shouldForgetTheOldestOfTooManyEntries() {
        WallClockHistory history = WallClockHistory.NONE.with(0, YEAR);
        assertSame(history, history.with(HOUR, YEAR + HOUR + 9_000));
        for (int i = 1; i < WallClockHistory.ENTRIES_MAX; i++) {
            history = history.with(i * HOUR, YEAR + 2 * (i * HOUR));
        }
        final long nowMs = WallClockHistory.ENTRIES_MAX * HOUR;
        assertEquals(MINUTE, history.timeOf(YEAR, nowMs));
        history = history.with(nowMs, 2 * YEAR);
        assertEquals(HOUR, history.timeOf(YEAR, nowMs));
        assertEquals(WallClockHistory.ENTRIES_MAX, history.encode().split(",", -1).length);
    }

    @Test
    void shouldRejectAnythingButPairsOfNumbers() {
        for (final String text : List.of("1", "1@2,3", "a@b", ",", "1@2,")) {
            assertThrows(NumberFormatException.class, () -> WallClockHistory.parse(text), text);
        }
        assertEquals("", WallClockHistory.parse("").encode());
        assertEquals("1@2,3@-4", WallClockHistory.parse("1@2,3@-4").encode());
    }
}
