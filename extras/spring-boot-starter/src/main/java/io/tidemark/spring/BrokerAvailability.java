package io.tidemark.spring;

import io.tidemark.broker.Broker;
import io.tidemark.log.thread.Runner;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.ReadinessState;

/**
 * Withholds the application's readiness until its brokers have been ready once or, if continuous, whenever one is not
 * ready. By default, Actuator's readiness probe reports only that state. Publishing events instead would overwrite the
 * state that the application has set. Thread-safe.
 */
final class BrokerAvailability extends ApplicationAvailabilityBean
        implements SmartInitializingSingleton, DisposableBean {
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ObjectProvider<Broker> brokers;
    private final boolean isContinuous;
    private volatile boolean hasBeenReady;
    private volatile boolean isDestroyed;

    BrokerAvailability(ObjectProvider<Broker> brokers, boolean isContinuous) {
        this.brokers = brokers;
        this.isContinuous = isContinuous;
    }

    /** Watches for the first catch-up, because an outage may begin before anything has asked for the state. */
    @Override
    public void afterSingletonsInstantiated() {
        List<Broker> all = brokers.stream().toList();
        if (!isContinuous && !allowsTraffic(all)) {
            new Runner("tidemark-await-ready")
                    .newThread(() -> {
                        while (!isDestroyed && !allowsTraffic(all)) {
                            LockSupport.parkNanos(POLL_NS);
                        }
                    })
                    .start();
        }
    }

    @Override
    public <S extends AvailabilityState> @Nullable S getState(Class<S> stateType) {
        S published = super.getState(stateType);
        boolean isWithheld = ReadinessState.ACCEPTING_TRAFFIC.equals(published)
                && !allowsTraffic(brokers.stream().toList());
        return isWithheld ? stateType.cast(ReadinessState.REFUSING_TRAFFIC) : published;
    }

    private boolean allowsTraffic(List<Broker> all) {
        boolean isReady = all.stream().allMatch(broker -> broker.health().isReady());
        if (isReady) {
            hasBeenReady = true;
        }
        return isContinuous ? isReady : hasBeenReady;
    }

    @Override
    public void destroy() {
        isDestroyed = true;
    }
}
