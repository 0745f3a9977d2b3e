package io.tidemark.sim;

import io.tidemark.broker.internal.FlushAgent;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.pipeline.progress.SyncAgent;
import java.util.Optional;
import java.util.function.Consumer;

/** Starts a broker's agents for fsyncs. The seeds with unusual sizes flush logs by size, on an agent of their own. */
final class SimFlushes {
    private SimFlushes() {}

    static long flushBytes(Parameters parameters) {
        return parameters.sizes().equals(Sizes.USUAL) ? LogConfig.UNLIMITED : parameters.segmentBytes() / 8;
    }

    /** Without FSYNCED topics, a lane's sync agent starts at its first request, because idling slows the simulation. */
    static void startSync(SimProcess process, SyncAgent sync, Runnable park, Consumer<SimProcess.SimAgent> started) {
        Runnable start = () -> {
            SimProcess.SimAgent agent = process.add(sync, park);
            sync.wakeUp(agent::wake);
            started.accept(agent);
            agent.start();
        };
        if (process.world.parameters().fsynced()) {
            start.run();
        } else {
            sync.wakeUp(start);
        }
    }

    /** Returns the agent, or empty if maintenance runs the fsyncs in this seed. */
    static Optional<SimProcess.SimAgent> start(SimProcess process, LogStore store, Runnable park) {
        if (flushBytes(process.world.parameters()) == LogConfig.UNLIMITED) {
            return Optional.empty();
        }
        FlushAgent flushes = new FlushAgent("flush", store.replicas()::startLateFlushes);
        SimProcess.SimAgent agent = process.add(flushes, park);
        flushes.wakeUp(agent::wake);
        store.replicas().flushOn(flushes);
        agent.start();
        return Optional.of(agent);
    }
}
