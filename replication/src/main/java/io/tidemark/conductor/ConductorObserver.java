package io.tidemark.conductor;

import io.tidemark.partition.PartitionId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Receives the events that determine the state a host sees. Called on any broker thread; must not block or throw. */
public interface ConductorObserver {
    /**
     * The broker has registered.
     *
     * @param incarnation its new incarnation
     */
    void registered(long incarnation);

    /**
     * An incarnation has lost its session, and with it all its leaderships. May be reported more than once.
     *
     * @param incarnation the incarnation; a newer one may already be registered
     * @param reason why
     */
    void fenced(long incarnation, String reason);

    /**
     * The broker has no registration, and waits for a repair of its coordination store.
     *
     * @param reason what it waits for, and what the operator can do
     */
    void waiting(String reason);

    /** Returns whether the host is told when leaderships end. Their epochs must then end too, to fence their work. */
    default boolean reportsLeaderships() {
        return false;
    }

    /** Returns the reason that the host sees while the broker is fenced. */
    default Optional<String> fenceReason() {
        return Optional.empty();
    }

    /**
     * The broker has failed permanently. May be reported more than once.
     *
     * @param reason what failed
     * @param cause the exception, if there is one
     */
    void failed(String reason, @Nullable Throwable cause);

    /** Returns where the broker's failure is recorded. The conductor calls this once, and then polls the result. */
    default FirstFailure firstFailure() {
        return new FirstFailure();
    }

    /** The broker is closing and leads nothing from now on. */
    void stopping();

    /**
     * A lane was told to lead a partition. Repeated when the partition state changes within a leader epoch.
     *
     * @param id the partition
     * @param topic the name of its topic
     * @param leaderEpoch the leader epoch
     */
    void leading(PartitionId id, String topic, int leaderEpoch);

    /**
     * The broker does not lead a partition, whether or not it did before.
     *
     * @param id the partition
     */
    void notLeading(PartitionId id);
}
