package io.tidemark.log.core;

/** The store and maintenance thread that belong to a standalone log and are closed with it. */
public interface LogRunner {
    /** Runs one maintenance cycle and returns the work count. */
    int maintain();

    /** Stops the maintenance thread, if any, and waits for it. */
    void stop();

    /** Closes the store. Called after the log is closed. */
    void closeStore();
}
