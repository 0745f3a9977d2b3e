package io.tidemark.sim;

import io.tidemark.broker.internal.FlushAgent;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.pipeline.progress.SyncAgent;
import io.tidemark.pipeline.progress.SyncQueue;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/** Starts a broker's agents for fsyncs. The seeds with unusual sizes flush logs by size, on an agent of their own. */
final class SimFlushes {
    private static final long LATE_MAX_NS = 5_000_000;

    private SimFlushes() {}

    static long flushBytes(Parameters parameters) {
        return parameters.sizes().equals(Sizes.USUAL) ? LogConfig.UNLIMITED : parameters.segmentBytes() / 8;
    }

    /**
     * Starts each sync agent of a lane when it is first woken. In the seeds with a tail of latencies, some of their
     * steps are late, so that the fsyncs of several later requests complete first.
     */
    static void startSync(SimProcess process, SyncQueue queue, Runnable park, Consumer<SimProcess.SimAgent> started) {
        Map<Integer, SimProcess.SimAgent> agents = new HashMap<>();
        queue.wakeUp(number -> {
            if (!agents.containsKey(number)) {
                SyncAgent sync = queue.agents().get(number);
                SimProcess.SimAgent agent = process.add(sync, () -> {
                    if (sync.isBusy()) {
                        park.run();
                    }
                });
                agent.lateNs = () -> lateNs(process.world);
                agents.put(number, agent);
                started.accept(agent);
                agent.start();
            }
            Objects.requireNonNull(agents.get(number)).wake();
            return true;
        });
    }

    private static long lateNs(SimWorld world) {
        boolean isLate =
                world.parameters().latencyTailPermille() > 0 && world.random().nextInt(8) == 0;
        return isLate ? world.random().nextLong(LATE_MAX_NS) : 0;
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
