package io.tidemark.conductor;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;

/**
 * Queues commands for a lane, in order, while its ring buffer is full. A command reads the latest state when it is
 * delivered and callers queue no duplicates, so the size is bounded by the partitions and forwarded requests.
 */
final class LaneOutbox {
    private final Deque<BooleanSupplier> waiting = new ArrayDeque<>();

    /** Runs the call now or later. The call returns false if the ring buffer is full. */
    void send(BooleanSupplier call) {
        if (!waiting.isEmpty() || !call.getAsBoolean()) {
            waiting.add(call);
        }
    }

    int drain() {
        int count = 0;
        while (!waiting.isEmpty() && waiting.getFirst().getAsBoolean()) {
            waiting.removeFirst();
            count++;
        }
        return count;
    }

    int size() {
        return waiting.size();
    }

    void clear() {
        waiting.clear();
    }
}
