package io.tidemark.sim;

import io.tidemark.conductor.ConductorObserver;
import io.tidemark.partition.PartitionId;
import org.jspecify.annotations.Nullable;

/** Ignores the events meant for a host application. The oracle inspects the agents directly. */
final class SilentObserver implements ConductorObserver {
    /** What an operator would read in the health of a broker that is in a repair. */
    String waitsFor = "";

    @Override
    public void registered(long incarnation) {
        waitsFor = "";
    }

    @Override
    public void fenced(long incarnation, String reason) {}

    @Override
    public void failed(String reason, @Nullable Throwable cause) {}

    @Override
    public void waiting(String reason) {
        waitsFor = reason;
    }

    @Override
    public void stopping() {}

    @Override
    public void leading(PartitionId id, String topic, int leaderEpoch) {}

    @Override
    public void notLeading(PartitionId id) {}
}
