package io.tidemark.broker.internal;

import io.tidemark.broker.BrokerHealth;
import io.tidemark.broker.BrokerState;
import io.tidemark.conductor.CatchUp;
import io.tidemark.conductor.ConductorAgent;
import io.tidemark.pipeline.context.DiskShortage;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decides whether a broker is healthy and ready, from what its threads have published. Thread-safe; never blocks. */
public final class Probes {
    /** The outcome of a probe; {@code status} is a {@link BrokerState.Status} or a finer stage of one. */
    public record Result(boolean isPassed, String status, String reason, List<String> unwritableTopics) {
        Result(boolean isPassed, String status, String reason) {
            this(isPassed, status, reason, List.of());
        }
    }

    private final Supplier<BrokerState> state;
    private final Supplier<@Nullable BrokerAgents> agents;
    private volatile boolean isStopping;

    /** {@code agents} supplies null early in the start. */
    public Probes(Supplier<BrokerState> state, Supplier<@Nullable BrokerAgents> agents) {
        this.state = state;
        this.agents = agents;
    }

    /** Fails both probes from now on. */
    public void brokerStopping() {
        isStopping = true;
    }

    public Result health() {
        return withNotes(withDisk(ownHealth()));
    }

    /** A full disk needs an operator. It does not affect readiness, because reads and commits continue. */
    private Result withDisk(Result health) {
        BrokerAgents running = agents.get();
        boolean isFull = running != null
                && running.conductor()
                        .diskShortage()
                        .filter(DiskShortage::isFull)
                        .isPresent();
        return health.isPassed() && isFull ? new Result(false, "DISK_FULL", health.reason()) : health;
    }

    /**
     * Adds a lack of space and the topics that reject writes to the reason. Such topics fail no probe, because removing
     * or restarting the remaining brokers would not help them.
     */
    private Result withNotes(Result own) {
        BrokerAgents running = agents.get();
        BrokerState current = state.get();
        if (running == null || !(current.isRunning() || isContinuing(current, running.conductor()))) {
            return own;
        }
        String disk = running.conductor()
                .diskShortage()
                .map(shortage -> "; " + shortage.describe(running.conductor().brokerId()))
                .orElse("");
        UnwritableTopics topics = UnwritableTopics.of(running.conductor(), running.continuesAll());
        return new Result(own.isPassed(), own.status(), own.reason() + disk + topics.clause(), topics.names());
    }

    /** A broker without others can commit nothing during an outage. */
    static boolean isContinuing(BrokerState current, ConductorAgent conductor) {
        return current.status() == BrokerState.Status.FENCED
                && conductor.lease().isLapsed()
                && conductor.image().brokers().size() > 1;
    }

    private Result ownHealth() {
        BrokerState current = state.get();
        BrokerAgents running = agents.get();
        if (running == null || !(current.isRunning() || isContinuing(current, running.conductor()))) {
            return new Result(false, current.status().name(), current.reason());
        }
        if (isStopping) {
            return new Result(false, "STOPPING", "the broker is shutting down");
        }
        Optional<String> problem = running.watchProblem()
                .filter(ignored -> current.isRunning())
                .or(running::replicaProblem)
                .or(running.certificates()::problem);
        return problem.isPresent()
                ? new Result(false, "DEGRADED", problem.get())
                : new Result(true, current.isRunning() ? "RUNNING" : "CONTINUING", current.reason());
    }

    public Result readiness() {
        return withNotes(readiness(ownHealth()));
    }

    private Result readiness(Result health) {
        BrokerAgents running = agents.get();
        if (!health.isPassed() || running == null) {
            return health;
        }
        if (running.handoff().isEmbeddedOnly()) {
            return new Result(false, "STARTING", "the broker serves only its embedded clients so far");
        }
        CatchUp.Status catchUp = running.conductor().catchUp();
        return new Result(catchUp.isCaughtUp(), catchUp.isCaughtUp() ? "READY" : "CATCHING_UP", catchUp.reason());
    }

    public BrokerHealth both() {
        Result health = ownHealth();
        Result readiness = withNotes(readiness(health));
        return new BrokerHealth(withDisk(health).isPassed(), readiness.isPassed(), readiness.reason());
    }
}
