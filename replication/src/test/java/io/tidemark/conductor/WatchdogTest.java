package io.tidemark.conductor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** a stalled lane is detected; an idle lane or a paused process is not. */
class WatchdogTest {
    private static final long PATIENCE = 6000;

    private long moves;
    private int pings;
    private boolean replies = true;

    private final Watchdog watch = new Watchdog(
            () -> moves,
            () -> {
                pings++;
                moves += replies ? 1 : 0;
                return true;
            },
            PATIENCE);

    @Test
    void shouldNotReportAnIdleLaneAsStalled() {
        for (long now = 0; now < 10 * PATIENCE; now += 100) {
            assertFalse(watch.isStalled(now), "now=" + now);
        }
        assertTrue(pings >= 15, "pings=" + pings);
    }

    @Test
    void shouldDetectAStallAndItsEnd() {
        replies = false;
        long now = 0;
        while (!watch.isStalled(now)) {
            now += 100;
            assertTrue(now <= PATIENCE + 100);
        }
        assertTrue(now >= PATIENCE);
        assertEquals(1, pings);
        assertTrue(watch.isStalled(now + 100));
        moves++;
        assertFalse(watch.isStalled(now + 200));
    }

    // A long idle period, followed by a slow fsync.
    @Test
    void shouldNotCountTimeInWhichThereWasNothingToDo() {
        replies = false;
        long now = 0;
        for (; now < 2 * PATIENCE; now += 100) {
            assertFalse(watch.isStalledWhile(false, now));
        }
        for (long until = now + PATIENCE; now < until; now += 100) {
            assertFalse(watch.isStalled(now), "now=" + now);
        }
        assertTrue(watch.isStalled(now));
    }

    // The machine is suspended for an hour, including the watchdog.
    @Test
    void shouldNotCountTimeInWhichItWasPaused() {
        assertFalse(watch.isStalled(0));
        assertFalse(watch.isStalled(3_600_000));
        assertFalse(watch.isStalled(7_200_000));
    }
}
