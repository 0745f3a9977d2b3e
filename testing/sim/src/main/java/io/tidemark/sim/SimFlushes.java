package io.tidemark.sim;

import io.tidemark.broker.internal.FlushAgent;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import java.util.Optional;

/** Flushes logs by size, on an agent of their own, in the seeds with unusual sizes. */
final class SimFlushes {
    private SimFlushes() {}

    static long flushBytes(Parameters parameters) {
        return parameters.sizes().equals(Sizes.USUAL) ? LogConfig.UNLIMITED : parameters.segmentBytes() / 8;
    }

    /** Returns the agent, or empty if maintenance runs the fsyncs in this seed. */
    static Optional<SimProcess.SimAgent> start(SimProcess process, LogStore store, Runnable park) {
        if (flushBytes(process.world.parameters()) == LogConfig.UNLIMITED) {
            return Optional.empty();
        }
        FlushAgent flushes = new FlushAgent("flush", store::startLateFlushes);
        SimProcess.SimAgent agent = process.add(flushes, park);
        flushes.wakeUp(agent::wake);
        store.flushOn(flushes);
        agent.start();
        return Optional.of(agent);
    }
}
