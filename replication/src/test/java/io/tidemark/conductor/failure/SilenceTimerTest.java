package io.tidemark.conductor.failure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class SilenceTimerTest {
    private static final long MILLISECOND_NS = 1_000_000L;

    private final SilenceTimer timer = new SilenceTimer(500 * MILLISECOND_NS);

    @Test
    void shouldWaitLongestForTheFirstReply() {
        assertEquals(2000, millisUntilExpired());
        timer.onHeard();
        assertEquals(500, millisUntilExpired());
    }

    @Test
    void shouldRaiseTheLimitAfterLateRepliesUpToABound() {
        timer.onHeard();
        replyAfter(400);
        assertEquals(800, millisUntilExpired());
        timer.onHeard();
        replyAfter(1500);
        assertEquals(2000, millisUntilExpired());
    }

    @Test
    void shouldKeepTheLimitAfterAnOutage() {
        timer.onHeard();
        replyAfter(1000);
        assertEquals(500, millisUntilExpired());
    }

    @Test
    void shouldLowerTheLimitWhenRepliesAreOnTimeAgain() {
        timer.onHeard();
        replyAfter(400);
        for (long ns = 0; ns < SilenceTimer.MEMORY_NS; ns += 100 * MILLISECOND_NS) {
            replyAfter(100);
        }
        assertEquals(500, millisUntilExpired());
    }

    private void replyAfter(long millis) {
        timer.advance(millis * MILLISECOND_NS);
        timer.onHeard();
    }

    private int millisUntilExpired() {
        int millis = 0;
        for (; !timer.isExpired(); millis++) {
            timer.advance(MILLISECOND_NS);
        }
        return millis;
    }
}
