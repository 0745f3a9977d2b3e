package io.tidemark.sim;

import io.tidemark.broker.internal.FlushAgent;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.pipeline.progress.SyncAgent;
import io.tidemark.pipeline.progress.SyncQueue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The agents for fsyncs of one broker process. The seeds with unusual sizes flush logs by size, on a further one. */
final class SimFlushes {
    private static final long LATE_MAX_NS = 5_000_000;

    private final SimProcess process;
    private final Runnable park;
    private final List<SimProcess.SimAgent> started = new ArrayList<>();
    private long stalledUntilNs;

    SimFlushes(SimProcess process, Runnable park) {
        this.process = process;
        this.park = park;
        stalledUntilNs = nowNs();
    }

    static long flushBytes(Parameters parameters) {
        return parameters.sizes().equals(Sizes.USUAL) ? LogConfig.UNLIMITED : parameters.segmentBytes() / 8;
    }

    /**
     * Starts each sync agent of a lane when it is first woken. In the seeds with a tail of latencies, some of their
     * steps are late, so that the fsyncs of several later requests complete first.
     */
    void attach(SyncQueue queue) {
        Map<Integer, SimProcess.SimAgent> agents = new HashMap<>();
        queue.wakeUp(number -> {
            agents.computeIfAbsent(number, first -> startSync(queue.agents().get(number)))
                    .wake();
            return true;
        });
    }

    private SimProcess.SimAgent startSync(SyncAgent sync) {
        SimProcess.SimAgent agent = process.add(sync, () -> {
            if (sync.isBusy()) {
                park.run();
            }
        });
        agent.lateNs = this::lateNs;
        start(agent);
        return agent;
    }

    private long lateNs() {
        SimWorld world = process.world;
        boolean isLate =
                world.parameters().latencyTailPermille() > 0 && world.random().nextInt(8) == 0;
        return isLate ? world.random().nextLong(LATE_MAX_NS) : 0;
    }

    /** Starts the agent for background flushes, unless maintenance runs them in this seed. */
    void attach(LogStore store) {
        if (flushBytes(process.world.parameters()) != LogConfig.UNLIMITED) {
            FlushAgent flushes = new FlushAgent("flush", store.replicas()::startLateFlushes);
            SimProcess.SimAgent agent = process.add(flushes, park);
            flushes.wakeUp(agent::wake);
            store.replicas().flushOn(flushes);
            start(agent);
        }
    }

    private void start(SimProcess.SimAgent agent) {
        started.add(agent);
        agent.stall(stalledUntilNs - nowNs());
        agent.start();
    }

    boolean contains(SimProcess.SimAgent agent) {
        return started.contains(agent);
    }

    /** Stalls all agents, also those that start meanwhile. */
    void stall(long forNs) {
        stalledUntilNs = nowNs() + forNs;
        started.forEach(agent -> agent.stall(forNs));
    }

    /** Stalls only the agent that a lane wakes first. */
    void stallFirst(SyncQueue queue, long forNs) {
        started.stream().filter(each -> each.agent == queue.agents().get(0)).forEach(each -> each.stall(forNs));
    }

    void stop() {
        started.forEach(SimProcess.SimAgent::stop);
    }

    private long nowNs() {
        return process.world.scheduler().nowNs();
    }
}
