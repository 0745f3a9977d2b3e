package io.tidemark.broker;

import java.util.function.IntConsumer;
import org.agrona.concurrent.IdleStrategy;

/** An idle strategy that delegates to an agent's own way of parking. Only that agent's thread idles. */
final class ParkIdle implements IdleStrategy {
    private final IntConsumer idle;
    private final Runnable wakeUp;

    /** {@code idle} receives each cycle's work count, and parks until a wake-up or timeout if it is 0. */
    ParkIdle(IntConsumer idle) {
        this(idle, () -> {});
    }

    /** For an agent that waits in a selector, which unparking its thread does not wake. */
    ParkIdle(IntConsumer idle, Runnable wakeUp) {
        this.idle = idle;
        this.wakeUp = wakeUp;
    }

    /** Ends the current or the next wait in a selector. Thread-safe. */
    void wakeUp() {
        wakeUp.run();
    }

    @Override
    public void idle(int workCount) {
        idle.accept(workCount);
    }

    @Override
    public void idle() {
        idle.accept(0);
    }

    @Override
    public void reset() {
        // There is no state.
    }
}
