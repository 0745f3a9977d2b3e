package io.tidemark.pipeline;

import org.agrona.concurrent.IdleStrategy;

/** Parks an idle lane until network activity, a wake-up or its next timer. Never spins. */
public final class LaneIdle implements IdleStrategy {
    private final LaneAgent lane;

    public LaneIdle(LaneAgent lane) {
        this.lane = lane;
    }

    @Override
    public void idle(int workCount) {
        if (workCount <= 0) {
            lane.park();
        }
    }

    @Override
    public void idle() {
        lane.park();
    }

    @Override
    public void reset() {
        // Stateless: the lane's timers determine each wait.
    }

    @Override
    public String alias() {
        return "lane-park";
    }
}
