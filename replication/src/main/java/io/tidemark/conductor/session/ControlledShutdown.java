package io.tidemark.conductor.session;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.Successors;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Marks the broker as LEAVING, keeps serving until other brokers have taken over, and then deregisters. On seeing
 * LEAVING, the controller moves the broker's leaderships and each leader removes it from the ISR.
 *
 * <p>From the start, the broker's leaders reject acks LEADER, so that their followers can catch up (R14a). The broker
 * gives them a short time for that before it announces LEAVING. Suppose that the leader has acknowledged 105 records,
 * and that its only follower has 100 and is shutting down too. That follower stops when it sees the announcement, and
 * would be left without the last five.
 *
 * <p>The handover ends when the broker leads no partition that a running ISR member could lead, no registered member
 * lacks a record that it has acknowledged, and it is in no running leader's ISR. It also ends if the registration is
 * lost or the timeout passes, as in a coordination outage.
 *
 * <p>Source: KIP-841 (a broker that shuts down is in no ISR); KAFKA-9189 (shutdown must not block on coordination).
 */
public final class ControlledShutdown {
    private static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(2);

    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final long HEAD_START_MAX_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The followers' head start takes at most this part of the timeout. */
    private static final int HEAD_START_DIVISOR = 4;

    /** The conductor's part of the shutdown. */
    public interface Host {
        /** The handover has started: stop proposing ISR changes and campaigning. */
        void leaving();

        /**
         * Makes this broker, as the leader of the state, prepare a handover. Returns who can replace it so far, or
         * empty until the state lists the members that are behind (R14b).
         */
        Optional<Successors> prepareHandover(PartitionId id, PartitionState state);

        /** Stops serving and deregisters. Fails if the store does not confirm the removal. */
        CompletionStage<Void> end();

        void attemptFailed(Throwable cause);
    }

    private final int brokerId;
    private final long timeoutNs;
    private final ClusterView view;
    private final BrokerSession session;
    private final CoordinationCalls calls;
    private final Host host;
    private @Nullable CompletableFuture<Void> result;
    private boolean isAnnouncing;
    private boolean isEnded;
    private long headStartEndNs;
    private long announceNs;
    private long nextCheckNs;
    private long deadlineNs;

    public ControlledShutdown(
            int brokerId, long timeoutNs, ClusterView view, BrokerSession session, CoordinationCalls calls, Host host) {
        this.brokerId = brokerId;
        this.timeoutNs = timeoutNs;
        this.view = view;
        this.session = session;
        this.calls = calls;
        this.host = host;
    }

    /** Starts the shutdown; {@code onLeft} receives the result of {@link Host#end}. */
    public void begin(long nowNs, CompletableFuture<Void> onLeft) {
        if (result != null) {
            return;
        }
        result = onLeft;
        deadlineNs = nowNs + timeoutNs;
        headStartEndNs = nowNs + Math.min(HEAD_START_MAX_NS, timeoutNs / HEAD_START_DIVISOR);
        announceNs = nowNs;
        nextCheckNs = nowNs;
        if (session.registration() == null) {
            end();
            return;
        }
        host.leaving();
        var unused = tick(nowNs);
    }

    public boolean isInFlight() {
        return result != null && !isEnded;
    }

    /** Takes the next step of the shutdown, in which other brokers take over before this one deregisters (R14). */
    public int tick(long nowNs) {
        if (!isInFlight()) {
            return 0;
        }
        Registration registration = session.registration();
        if (registration == null || deadlineNs - nowNs <= 0) {
            end();
            return 1;
        }
        KnownBroker seen = view.broker(brokerId);
        boolean isAnnounced = seen != null
                && seen.registration().incarnation() == registration.broker().incarnation()
                && !seen.registration().isRunning();
        if (nextCheckNs - nowNs > 0) {
            return 0;
        }
        nextCheckNs = nowNs + CHECK_INTERVAL_NS;
        boolean areFollowersBehind = prepareHandovers(registration.self());
        if (!isAnnounced) {
            return areFollowersBehind && headStartEndNs - nowNs > 0 ? 0 : announce(nowNs);
        }
        if (isHandoverPending(registration.self())) {
            return 0;
        }
        if (areFollowersBehind) {
            return 0;
        }
        end();
        return 1;
    }

    /**
     * Returns whether a member may lack records that this broker has acknowledged as the leader, unless it has stopped
     * and is listed as behind. Members of the ELR count too, because one is elected after this broker has deregistered.
     * A partition without any other member keeps accepting acks LEADER.
     */
    private boolean prepareHandovers(Replica self) {
        boolean isBehind = false;
        for (PartitionId id : view.partitions()) {
            StoredPartition partition = view.partition(id);
            if (partition == null || !partition.state().leader().equals(self)) {
                continue;
            }
            List<Integer> members = Successors.all(partition.state()).brokers();
            if (!members.isEmpty()) {
                List<Integer> registered = members.stream()
                        .filter(broker -> view.broker(broker) != null)
                        .toList();
                isBehind |= host.prepareHandover(id, partition.state())
                        .filter(successors -> successors.brokers().containsAll(registered))
                        .isEmpty();
            }
        }
        return isBehind;
    }

    private int announce(long nowNs) {
        if (isAnnouncing || announceNs - nowNs > 0) {
            return 0;
        }
        isAnnouncing = true;
        announceNs = nowNs + RETRY_NS;
        calls.then(session.announceLeaving(), done -> isAnnouncing = false, failure -> {
            isAnnouncing = false;
            host.attemptFailed(failure);
        });
        return 1;
    }

    private boolean isHandoverPending(Replica self) {
        Map<Integer, BrokerRegistration> brokers = view.registrations();
        for (PartitionId id : view.partitions()) {
            StoredPartition partition = view.partition(id);
            if (partition != null && isHeld(partition.state(), self, brokers)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isHeld(PartitionState state, Replica self, Map<Integer, BrokerRegistration> brokers) {
        if (state.leader().equals(self)) {
            return state.isr().stream().anyMatch(member -> isRunning(member, brokers));
        }
        return state.isInIsr(self.broker(), self.incarnation()) && isRunning(state.leader(), brokers);
    }

    private static boolean isRunning(Replica replica, Map<Integer, BrokerRegistration> brokers) {
        BrokerRegistration registration = brokers.get(replica.broker());
        return registration != null && registration.incarnation() == replica.incarnation() && registration.isRunning();
    }

    private void end() {
        CompletableFuture<Void> onLeft = result;
        isEnded = true;
        var unused = host.end().whenComplete((done, failure) -> {
            if (onLeft == null) {
                return;
            }
            if (failure == null) {
                onLeft.complete(null);
            } else {
                onLeft.completeExceptionally(CoordinationCalls.unwrap(failure));
            }
        });
    }
}
