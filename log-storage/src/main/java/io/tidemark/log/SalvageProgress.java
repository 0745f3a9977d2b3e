package io.tidemark.log;

/** Receives the progress of {@link Log#verify} and {@link Log#salvage}, on the thread that called them. */
@FunctionalInterface
public interface SalvageProgress {
    /**
     * Called after each segment, and about every 16 MiB within one.
     *
     * @param checkedBytes bytes of segment files that have been checked
     * @param totalBytes bytes of all segment files
     */
    void update(long checkedBytes, long totalBytes);
}
