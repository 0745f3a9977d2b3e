package io.tidemark.spring;

import io.tidemark.broker.Broker;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.ReadinessState;

/**
 * Makes the application's readiness state depend on its brokers. By default, Actuator's readiness probe reports only
 * that state. Publishing events instead would overwrite the state that the application has set. Thread-safe.
 */
final class BrokerAvailability extends ApplicationAvailabilityBean {
    private final ObjectProvider<Broker> brokers;

    BrokerAvailability(ObjectProvider<Broker> brokers) {
        this.brokers = brokers;
    }

    @Override
    public <S extends AvailabilityState> @Nullable S getState(Class<S> stateType) {
        S published = super.getState(stateType);
        boolean isWithheld = ReadinessState.ACCEPTING_TRAFFIC.equals(published)
                && !brokers.stream().allMatch(broker -> broker.health().isReady());
        return isWithheld ? stateType.cast(ReadinessState.REFUSING_TRAFFIC) : published;
    }
}
