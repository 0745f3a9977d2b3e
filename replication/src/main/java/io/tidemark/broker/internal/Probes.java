package io.tidemark.broker.internal;

import io.tidemark.broker.BrokerHealth;
import io.tidemark.broker.BrokerState;
import io.tidemark.conductor.CatchUp;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decides whether a broker is healthy and ready, from what its threads have published. Thread-safe; never blocks. */
public final class Probes {
    /** The outcome of a probe; {@code status} is a {@link BrokerState.Status} or a finer stage of {@code RUNNING}. */
    public record Result(boolean isPassed, String status, String reason) {}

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
        BrokerState current = state.get();
        BrokerAgents running = agents.get();
        if (!current.isRunning() || running == null) {
            return new Result(false, current.status().name(), current.reason());
        }
        if (isStopping) {
            return new Result(false, "STOPPING", "the broker is shutting down");
        }
        Optional<String> problem =
                running.watchProblem().or(running::replicaProblem).or(running.certificates()::problem);
        return problem.isPresent()
                ? new Result(false, "DEGRADED", problem.get())
                : new Result(true, current.status().name(), current.reason());
    }

    public Result readiness() {
        return readiness(health());
    }

    private Result readiness(Result health) {
        BrokerAgents running = agents.get();
        if (!health.isPassed() || running == null) {
            return health;
        }
        CatchUp.Status catchUp = running.conductor().catchUp();
        return new Result(catchUp.isCaughtUp(), catchUp.isCaughtUp() ? "READY" : "CATCHING_UP", catchUp.reason());
    }

    public BrokerHealth both() {
        Result health = health();
        Result readiness = readiness(health);
        return new BrokerHealth(health.isPassed(), readiness.isPassed(), readiness.reason());
    }
}
