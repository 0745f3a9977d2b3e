package io.tidemark.sim;

import io.tidemark.log.io.fake.FaultyFileSystem;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import org.agrona.concurrent.Agent;
import org.jspecify.annotations.Nullable;

/** A broker's loader threads as one agent. Each load runs after a random delay, so loads overtake each other. */
final class SimLoader implements Agent, Executor {
    private static final long USUAL_DELAY_MAX_NS = 2_000_000L;
    private static final long LONG_DELAY_MAX_NS = 1_500_000_000L;
    private static final int LONG_DELAY_ONE_IN = 100;

    private record Queued(Runnable load, long dueNs) {}

    private final SimBroker.BrokerProcess process;
    private final SimWorld world;
    private final Sometimes sometimes;
    private final SplittableRandom random;
    private final List<Queued> queued = new ArrayList<>();
    private SimProcess.@Nullable SimAgent agent;

    private SimLoader(SimBroker.BrokerProcess process) {
        this.process = process;
        world = process.world;
        sometimes = process.oracle().sometimes();
        random = world.pages().split();
    }

    /** In runs with cold pages, starts evicting them and gives the broker's lanes a loader. */
    static void startIfCold(SimBroker.BrokerProcess process, FaultyFileSystem disk) {
        SimWorld world = process.world;
        if (world.hasColdPages()) {
            SimLoader loader = new SimLoader(process);
            process.broker.lanes().forEach(lane -> lane.loadOn(loader));
            disk.evictPages(path -> world.pages().nextBoolean());
            SimProcess.SimAgent added = process.add(loader, loader::park);
            loader.agent = added;
            added.start();
        } else {
            // The lane runs each load itself, but may still learn of its failure in a later step.
            Executor inline = load -> {
                load.run();
                process.oracle().failures().onLoad(process);
            };
            process.broker.lanes().forEach(lane -> lane.loadOn(inline));
        }
    }

    @Override
    public void execute(Runnable load) {
        long delayMaxNs = random.nextInt(LONG_DELAY_ONE_IN) == 0 ? LONG_DELAY_MAX_NS : USUAL_DELAY_MAX_NS;
        queued.add(new Queued(load, world.scheduler().nowNs() + random.nextLong(delayMaxNs)));
        if (agent != null) {
            agent.wake();
        }
    }

    @Override
    public int doWork() {
        for (int i = 0; i < queued.size(); i++) {
            if (queued.get(i).dueNs <= world.scheduler().nowNs()) {
                sometimes.reached("cold pages loaded");
                queued.remove(i).load.run();
                process.oracle().failures().onLoad(process);
                return 1;
            }
        }
        return 0;
    }

    private void park() {
        for (Queued waiting : queued) {
            if (agent != null) {
                agent.parked(waiting.dueNs - world.scheduler().nowNs());
            }
        }
    }

    @Override
    public String roleName() {
        return "loader";
    }
}
