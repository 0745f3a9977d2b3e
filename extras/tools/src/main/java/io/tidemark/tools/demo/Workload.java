package io.tidemark.tools.demo;

import io.tidemark.client.Client;
import io.tidemark.tools.system.Worker;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Produces the records of a run and enters their outcomes in the {@link SendLedger}. Runs on the demo's thread. */
interface Workload {
    /** Longer than the producer's delivery timeout, so that the producer's own errors are seen first. */
    Duration ACKNOWLEDGE_TIMEOUT = Duration.ofSeconds(150);

    /**
     * A kill that the workload triggers half-way.
     *
     * @param victims the brokers that will be killed
     * @param attempt kills them and returns true if enough records are in flight
     * @param recovery restarts them; the workload starts it after a successful attempt
     */
    record Kill(List<Integer> victims, BooleanSupplier attempt, Worker.Task<?> recovery) {}

    /**
     * Continues with the records below {@code limit}, without waiting for their outcomes. Call it repeatedly, before
     * {@link #sendAll} and with at most half of the records.
     */
    void sendUpTo(Client client, int limit);

    /**
     * Sends the remaining records and returns when none is in flight.
     *
     * @param client the demo's own TCP client
     * @param planKill called once, to choose victims from the current leaders; returns empty for a run without a kill
     * @param diagnostics describes the cluster in error messages
     */
    void sendAll(Client client, Supplier<Optional<Kill>> planKill, Supplier<String> diagnostics);

    /** Returns the figures of host processes, if any. Call after the recovery and before {@link #measureLatency}. */
    Optional<DemoResult.Embedded> embeddedResult(Client client);

    CommitLatency measureLatency(Client client);
}
