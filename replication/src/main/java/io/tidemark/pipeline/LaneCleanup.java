package io.tidemark.pipeline;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stops the parts of a lane. State may be inconsistent after a failure, so a failing step does not prevent others. */
final class LaneCleanup {
    private static final Logger LOG = LoggerFactory.getLogger(Lane.class);

    private LaneCleanup() {}

    static void run(LaneConfig config, Runnable... steps) {
        for (Runnable step : steps) {
            try {
                step.run();
            } catch (RuntimeException | Error e) {
                LOG.warn("Cleanup failed while stopping lane {} of broker {}", config.lane(), config.brokerId(), e);
            }
        }
    }
}
