package io.tidemark.broker;

import io.tidemark.conductor.ConductorAgent;
import io.tidemark.conductor.MaintenanceAgent;
import io.tidemark.coordination.Coordination;
import io.tidemark.fetch.FetchConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.io.FileSystem;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.LaneLimits;
import io.tidemark.transport.TransportFactory;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;

/** A broker without threads: the production's agents, wired as the production wires them, for somebody to step. */
public final class SteppedBroker {
    private static final Field FAILED = failed();

    private final BrokerAgents agents;

    /** What it is given instead of the machine's. */
    public record Surroundings(
            NanoClock nanoClock,
            EpochClock epochClock,
            RandomGenerator random,
            TransportFactory transports,
            FileSystem fileSystem,
            LaneLimits limits,
            FetchConfig fetch) {}

    /**
     * Opens the data folder and makes the agents; starts none.
     *
     * @throws BrokerStartException if the folder cannot be opened
     */
    public SteppedBroker(BrokerConfig config, Coordination coordination, Surroundings given) {
        BrokerAgents.Seams seams = new BrokerAgents.Seams(
                given.nanoClock(),
                given.epochClock(),
                given.random(),
                given.transports(),
                (directory, store) ->
                        LogStore.open(directory, store, given.fileSystem(), given.epochClock(), given.nanoClock()),
                given.limits(),
                given.fetch());
        agents = new BrokerAgents(
                config, BrokerAgents.openStore(config, seams), coordination, seams, new BrokerMonitor(config));
    }

    public LogStore store() {
        return agents.store();
    }

    public MaintenanceAgent maintenance() {
        return agents.maintenance();
    }

    public ConductorAgent conductor() {
        return agents.conductor();
    }

    public List<LaneAgent> lanes() {
        return agents.lanes();
    }

    /** Tells the conductor of the lanes, all of which have started. */
    public void attachLanes() {
        agents.attachLanes();
    }

    public Map<String, Long> counters() {
        return agents.counters();
    }

    /**
     * Whether the conductor gave up for good. Production tells it to operators in its log only; the field is read here
     * so that a simulated operator can act.
     */
    public boolean hasConductorFailed() {
        try {
            return FAILED.getBoolean(conductor());
        } catch (IllegalAccessException hidden) {
            throw new IllegalStateException("the field cannot be read", hidden);
        }
    }

    private static Field failed() {
        try {
            Field failed = ConductorAgent.class.getDeclaredField("isFailed");
            failed.setAccessible(true);
            return failed;
        } catch (NoSuchFieldException gone) {
            throw new IllegalStateException("the conductor has no such field any more", gone);
        }
    }
}
