package io.tidemark.statemachine.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HostClockTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final long YEAR = 365 * 86_400_000L;
    private static final long SECOND_NS = 1_000_000_000;

    private final HostClock clock = new HostClock(0);

    @BeforeEach
    void applyACommand() {
        clock.onTime(NOW, 0);
    }

    @Test
    void shouldContinueATimeThatIsAheadUntilTheClockCatchesUp() {
        assertEquals(NOW + 100_000, clock.stamp(NOW - YEAR, 101 * SECOND_NS));
        assertEquals(NOW + 100_500, clock.stamp(NOW + 100_500, 101 * SECOND_NS));
        assertEquals(0, clock.differenceMs(NOW - 1000, 0));
    }

    @Test
    void shouldUseTheLeadersClockAlsoAfterThatLeaderHasLeft() {
        clock.onOtherLeader(NOW, false, 0);
        assertTrue(clock.isInDoubt(NOW + YEAR));
        clock.onOtherLeader(NOW + 1000, true, SECOND_NS);
        assertFalse(clock.isInDoubt(NOW + YEAR));
        clock.onNoOtherLeader(NOW + YEAR, SECOND_NS);
        assertEquals(NOW + 2000, clock.stamp(NOW + YEAR, 2 * SECOND_NS));
    }

    @Test
    void shouldTrustItsClockAfterDowntimeOrASuspensionAndBesideALeaderInThePast() {
        clock.onOtherLeader(NOW, false, 0);
        assertEquals(NOW + YEAR, clock.stamp(NOW + YEAR, 0));
        clock.onOtherLeader(NOW - YEAR, true, 0);
        assertEquals(NOW + YEAR, clock.stamp(NOW + YEAR, 0));
        clock.onOtherLeader(NOW, true, 0);
        clock.onNoOtherLeader(NOW, 0);
        assertEquals(NOW + YEAR, clock.stamp(NOW + YEAR, 0));
    }
}
