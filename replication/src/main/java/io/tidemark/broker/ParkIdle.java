package io.tidemark.broker;

import java.util.function.IntConsumer;
import org.agrona.concurrent.IdleStrategy;

/** An idle strategy that delegates to an agent's own way of parking. Used by that agent's thread only. */
final class ParkIdle implements IdleStrategy {
    private final IntConsumer idle;

    /** {@code idle} receives each cycle's work count, and parks until a wake-up or timeout if it is 0. */
    ParkIdle(IntConsumer idle) {
        this.idle = idle;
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
