package io.tidemark.coordination.local;

import io.tidemark.coordination.CoordinationException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The simulated connection between a client and its store, with its injected faults. Guarded by the store's lock. */
final class ClientLink {
    /** The state of the connection. */
    enum Mode {
        UP,
        /** Disconnected; calls fail immediately. */
        DOWN,
        /** Like DOWN, but access is denied. */
        REJECTED,
        /** Messages are dropped in both directions; calls time out. */
        SILENT
    }

    /** A fault injected into one transaction. */
    enum Drop {
        /** The request is lost: nothing is applied. */
        BEFORE_COMMIT,
        /** The reply is lost: the transaction is applied. */
        AFTER_COMMIT,
        /** The request is applied after the call has failed. */
        DELAYED
    }

    /** A call whose request was dropped. {@code end} fails it at the deadline, which is on the client's clock. */
    record HungCall(long deadlineNs, Runnable end) {}

    private final Map<Long, Drop> drops = new HashMap<>();
    private final Deque<CoordinationException> failures = new ArrayDeque<>();
    private final List<HungCall> hungCalls = new ArrayList<>();
    private final List<Runnable> delayedRequests = new ArrayList<>();
    private final List<Runnable> heldDeliveries = new ArrayList<>();
    private Mode mode = Mode.UP;
    private boolean holdsDeliveries;
    private long sentTxns;

    Mode mode() {
        return mode;
    }

    void setMode(Mode mode) {
        this.mode = mode;
    }

    /** Schedules a fault for the nth transaction from now, starting at 1. */
    void addDrop(Drop drop, int nth) {
        if (nth < 1) {
            throw new IllegalArgumentException("the next transaction is number 1: nth=" + nth);
        }
        drops.put(sentTxns + nth, drop);
    }

    @Nullable
    Drop takeDrop() {
        sentTxns++;
        return drops.remove(sentTxns);
    }

    void delay(Runnable request) {
        delayedRequests.add(request);
    }

    List<Runnable> takeDelayed() {
        List<Runnable> requests = List.copyOf(delayedRequests);
        delayedRequests.clear();
        return requests;
    }

    void addFailure(CoordinationException failure) {
        failures.add(failure);
    }

    @Nullable
    CoordinationException takeFailure() {
        return failures.poll();
    }

    void clearPlans() {
        drops.clear();
        failures.clear();
    }

    void hang(HungCall call) {
        hungCalls.add(call);
    }

    boolean hasHungCalls() {
        return !hungCalls.isEmpty();
    }

    List<Runnable> takeOverdue(long nowNs) {
        List<Runnable> ends = new ArrayList<>();
        for (Iterator<HungCall> calls = hungCalls.iterator(); calls.hasNext(); ) {
            HungCall call = calls.next();
            if (call.deadlineNs() - nowNs <= 0) {
                ends.add(call.end());
                calls.remove();
            }
        }
        return ends;
    }

    List<Runnable> takeHung() {
        List<Runnable> ends = hungCalls.stream().map(HungCall::end).toList();
        hungCalls.clear();
        return ends;
    }

    void holdDeliveries() {
        holdsDeliveries = true;
    }

    boolean holdsDeliveries() {
        return holdsDeliveries;
    }

    void keep(Runnable delivery) {
        heldDeliveries.add(delivery);
    }

    List<Runnable> releaseDeliveries() {
        holdsDeliveries = false;
        return dropDeliveries();
    }

    List<Runnable> dropDeliveries() {
        List<Runnable> kept = List.copyOf(heldDeliveries);
        heldDeliveries.clear();
        return kept;
    }
}
