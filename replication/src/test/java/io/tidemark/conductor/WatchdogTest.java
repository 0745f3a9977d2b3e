package io.tidemark.conductor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** a lane that stands still is noticed; one that has nothing to do, or whose process was stopped, is not. */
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
    void shouldNotTakeAnIdleLaneForOneThatStandsStill() {
        for (long now = 0; now < 10 * PATIENCE; now += 100) {
            assertFalse(watch.isStill(now), "now=" + now);
        }
        assertTrue(pings >= 15, "pings=" + pings);
    }

    @Test
    void shouldNoticeALaneThatDoesNotAnswerAndThatMovesAgain() {
        replies = false;
        long now = 0;
        while (!watch.isStill(now)) {
            now += 100;
            assertTrue(now <= PATIENCE + 100);
        }
        assertTrue(now >= PATIENCE);
        assertEquals(1, pings);
        assertTrue(watch.isStill(now + 100));
        moves++;
        assertFalse(watch.isStill(now + 200));
    }

    // A disk that has nothing to force for long, and then a force that takes its time.
    @Test
    void shouldNotCountTimeInWhichThereWasNothingToDo() {
        replies = false;
        long now = 0;
        for (; now < 2 * PATIENCE; now += 100) {
            watch.rest();
        }
        for (long until = now + PATIENCE; now < until; now += 100) {
            assertFalse(watch.isStill(now), "now=" + now);
        }
        assertTrue(watch.isStill(now));
    }

    // A machine that slept for an hour: neither the lane nor its watch moved.
    @Test
    void shouldNotCountTimeInWhichItDidNotLook() {
        assertFalse(watch.isStill(0));
        assertFalse(watch.isStill(3_600_000));
        assertFalse(watch.isStill(7_200_000));
    }
}
