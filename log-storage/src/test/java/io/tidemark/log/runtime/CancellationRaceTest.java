package io.tidemark.log.runtime;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;

class CancellationRaceTest {
    @Test
    void shouldEndTheCancellationOfTheLastJobWhenAnotherIsAdded() throws InterruptedException {
        final Scheduler scheduler = new Scheduler();
        for (int round = 0; round < 200; round++) {
            final Job last = scheduler.add("disk", () -> Job.NEVER);
            final Thread closer = new Thread(() -> scheduler.cancel(last));
            closer.start();
            while (closer.getState() == Thread.State.RUNNABLE) {
                Thread.onSpinWait();
            }
            final Job next = scheduler.add("disk", () -> Job.NEVER);
            closer.join(DEADLINE.toMillis());
            final boolean isWaiting = closer.isAlive();
            scheduler.cancel(next);
            assertFalse(isWaiting);
        }
    }
}
