package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.Successors;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays every write that replaces a live leader until that leader names the new one among its {@link Successors}
 * (R14a). The leader rejects acks LEADER while it is being asked, so each wait has a bound:
 *
 * <ul>
 * <li>A leader that is shutting down is replaced by any ISR member that has caught up. Its own timeout ends the wait.
 * <li>An operator's request is rejected, and an automatic election is left to the next check.
 * <li>A reassignment rests, and then waits for twice as long.
 * </ul>
 *
 * <p>A leader that does not reply is replaced after {@link #WAIT_NS}, except by an automatic election. Nothing is
 * stored, so a new controller starts each wait again. Not thread-safe.
 */
final class PlannedHandovers {
    static final long WAIT_NS = 3_000_000_000L;
    static final long REST_NS = 10_000_000_000L;

    /** How long the first replica in assignment order has to catch up, before another may take its place. */
    static final long FIRST_CHOICE_NS = 200_000_000L;

    private static final long WAIT_MAX_NS = 16 * WAIT_NS;
    private static final long ASK_INTERVAL_MIN_NS = 1_000_000L;
    private static final long ASK_INTERVAL_MAX_NS = 200_000_000L;

    private final ControllerDecisions out;
    private final PartitionRequestHandler requests;
    private final Map<PartitionId, Wait> waits = new LinkedHashMap<>();

    private enum Cause {
        SHUTDOWN,
        REQUEST,
        BALANCE,
        REASSIGNMENT
    }

    /** Times count from the first tick after the wait began. They are negative during a rest. */
    private static final class Wait {
        private final Cause cause;
        private final int leaderEpoch;
        private Successors successors;
        private long limitNs = WAIT_NS;
        private boolean hasTicked;
        private long tickNs;
        private long elapsedNs;
        private long nextAskNs;
        private boolean isAskDue = true;
        private boolean isAsking;
        private long silenceNs;

        private Wait(Cause cause, PartitionState state) {
            this.cause = cause;
            this.leaderEpoch = state.leaderEpoch();
            this.successors = Successors.none(state);
        }
    }

    PlannedHandovers(ControllerDecisions out, PartitionRequestHandler requests) {
        this.out = out;
        this.requests = requests;
    }

    /** Starts an automatic election, which {@link #preferred} then offers until it is written or abandoned. */
    void balance(PartitionId id, PartitionState known) {
        waits.putIfAbsent(id, new Wait(Cause.BALANCE, known));
    }

    Optional<PartitionState> preferred(
            PartitionId id, PartitionState known, Supplier<Map<Integer, BrokerRegistration>> live) {
        return isBalancing(waits.get(id), known) ? LeaderSelector.preferred(known, live.get()) : Optional.empty();
    }

    /** Returns the state to write now in place of {@code next}, which is null if the partition needs no change. */
    @Nullable
    PartitionState admit(
            PartitionId id,
            PartitionState known,
            @Nullable PartitionState next,
            Supplier<Map<Integer, BrokerRegistration>> live) {
        // An election that declares a loss can replace a live leader whose log is corrupt. It must not wait for that
        // leader to name a successor.
        boolean isPlanned = next != null
                && !next.leader().equals(known.leader())
                && next.loss().equals(known.loss())
                && LeaderSelector.isAlive(known.leader(), live.get());
        PartitionState admitted = next != null && isPlanned ? afterWait(id, known, next, live.get()) : next;
        if (admitted != null || !isPlanned) {
            waits.remove(id);
        }
        return admitted;
    }

    private @Nullable PartitionState afterWait(
            PartitionId id, PartitionState known, PartitionState next, Map<Integer, BrokerRegistration> liveBrokers) {
        Wait wait = waitFor(id, known, liveBrokers.get(known.leader().broker()));
        if (wait.isAskDue) {
            wait.isAskDue = false;
            wait.isAsking = true;
            out.askSuccessors(id, known).ifPresent(reply -> onSuccessors(id, reply));
        }
        boolean isSilent = wait.silenceNs >= WAIT_NS;
        if (wait.successors.includes(known, next.leader().broker()) || (isSilent && wait.cause != Cause.BALANCE)) {
            return next;
        }
        if (wait.cause == Cause.SHUTDOWN) {
            return wait.elapsedNs < FIRST_CHOICE_NS ? null : withOtherSuccessor(known, next, wait, liveBrokers);
        }
        // The wait goes on while it is unclear whether the leader still replies.
        if (wait.elapsedNs >= wait.limitNs && (!wait.isAsking || isSilent)) {
            abandon(id, wait, next.leader());
        }
        return null;
    }

    private Wait waitFor(PartitionId id, PartitionState known, @Nullable BrokerRegistration leader) {
        Wait wait = waits.get(id);
        Cause cause;
        if (leader != null && !leader.isRunning()) {
            cause = Cause.SHUTDOWN;
        } else if (requests.hasPendingChange(id)) {
            cause = Cause.REQUEST;
        } else {
            cause = isBalancing(wait, known) ? Cause.BALANCE : Cause.REASSIGNMENT;
        }
        if (wait == null || wait.leaderEpoch != known.leaderEpoch() || wait.cause != cause) {
            wait = new Wait(cause, known);
            waits.put(id, wait);
        }
        return wait;
    }

    private static boolean isBalancing(@Nullable Wait wait, PartitionState known) {
        return wait != null
                && wait.cause == Cause.BALANCE
                && wait.leaderEpoch == known.leaderEpoch()
                && !known.isReassigning();
    }

    private static @Nullable PartitionState withOtherSuccessor(
            PartitionState known, PartitionState next, Wait wait, Map<Integer, BrokerRegistration> liveBrokers) {
        return next.isr().stream()
                .filter(member -> wait.successors.includes(known, member.broker()))
                .findFirst()
                .map(member -> LeaderSelector.withNewLeader(known, member, liveBrokers))
                .orElse(null);
    }

    private void abandon(PartitionId id, Wait wait, Replica successor) {
        if (wait.cause == Cause.REASSIGNMENT) {
            wait.elapsedNs = -REST_NS;
            wait.nextAskNs = 0;
            wait.limitNs = Math.min(WAIT_MAX_NS, 2 * wait.limitNs);
            wait.isAsking = false;
            wait.silenceNs = 0;
        } else {
            waits.remove(id);
            requests.rejectHandover(id, successor.broker());
        }
    }

    /** Records a leader's reply, and returns whether the partition waits for one. */
    boolean onSuccessors(PartitionId id, Successors successors) {
        Wait wait = waits.get(id);
        if (wait != null) {
            wait.successors = successors;
            wait.isAsking = false;
            wait.silenceNs = 0;
        }
        return wait != null;
    }

    /** Returns the partitions whose leader is to be asked again. The interval grows with the length of the wait. */
    List<PartitionId> due(long nowNs) {
        if (waits.isEmpty()) {
            return List.of();
        }
        List<PartitionId> due = new ArrayList<>();
        waits.forEach((id, wait) -> {
            long passedNs = wait.hasTicked ? nowNs - wait.tickNs : 0;
            wait.hasTicked = true;
            wait.tickNs = nowNs;
            wait.elapsedNs += passedNs;
            wait.silenceNs += wait.isAsking ? passedNs : 0;
            if (wait.elapsedNs >= wait.nextAskNs) {
                wait.nextAskNs = wait.elapsedNs
                        + Math.max(ASK_INTERVAL_MIN_NS, Math.min(ASK_INTERVAL_MAX_NS, wait.elapsedNs / 2));
                wait.isAskDue = true;
                due.add(id);
            }
        });
        return due;
    }

    /** Returns whether a leader is being asked. */
    boolean isBusy() {
        return !waits.isEmpty() && waits.values().stream().anyMatch(wait -> wait.elapsedNs >= 0);
    }

    void forget(PartitionId id) {
        waits.remove(id);
    }
}
