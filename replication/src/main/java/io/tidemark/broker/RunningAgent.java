package io.tidemark.broker;

import java.time.Duration;

/** An agent that was started. */
interface RunningAgent {
    /** Returns whether the agent has stopped, for any reason. */
    boolean hasEnded();

    /**
     * Stops the agent, waiting up to twice the timeout.
     *
     * @throws IllegalStateException if it does not stop
     */
    void stop(Duration timeout);
}
