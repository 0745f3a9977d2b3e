package io.tidemark.pipeline;

import io.tidemark.pipeline.context.LaneConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stops the parts of a lane. State may be inconsistent after a failure, so a failing step does not prevent others. */
final class LaneCleanup {
    private static final Logger LOG = LoggerFactory.getLogger(LaneCleanup.class);

    private LaneCleanup() {}

    /** Returns false if a step ran out of memory. */
    static boolean run(LaneConfig config, Runnable... steps) {
        boolean hadMemory = true;
        for (Runnable step : steps) {
            try {
                step.run();
            } catch (OutOfMemoryError e) {
                hadMemory = false;
            } catch (RuntimeException | Error e) {
                LOG.warn("Cleanup failed while stopping lane {} of broker {}", config.lane(), config.brokerId(), e);
            }
        }
        return hadMemory;
    }
}
