package io.tidemark.conductor;

/** Lets the watchdogs tell a long series of disk calls from one call that hangs. Thread-safe. */
@FunctionalInterface
public interface DiskProgress {
    /** Returns a number that changes with each disk call that a worker, which is an agent or a thread, waits for. */
    long of(Object worker);
}
