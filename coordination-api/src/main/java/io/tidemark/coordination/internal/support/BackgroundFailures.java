package io.tidemark.coordination.internal.support;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs failures of work that has no caller to throw to, such as a timer task or the last stage of a future.
 */
public final class BackgroundFailures {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundFailures.class);

    private BackgroundFailures() {}

    /**
     * Runs a task and logs whatever it throws.
     *
     * @param what names the task in the log
     * @param task the task
     * @return false if it threw
     */
    public static boolean run(String what, Runnable task) {
        try {
            task.run();
            return true;
        } catch (Throwable failure) {
            report(what, failure);
            return false;
        }
    }

    /**
     * Logs a failure as an error.
     *
     * @param what names the work that failed
     * @param failure what it threw
     */
    public static void report(String what, Throwable failure) {
        LOG.error("{} failed", what, failure);
    }
}
