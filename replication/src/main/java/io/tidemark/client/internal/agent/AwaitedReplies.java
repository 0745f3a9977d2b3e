package io.tidemark.client.internal.agent;

import io.tidemark.client.internal.support.Deadlines;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The requests in flight on one connection. There may be thousands, so a check looks at them only from the time at
 * which the first may be overdue, or after a change of the metadata. Client thread only.
 */
final class AwaitedReplies {
    private record Request(ReplyHandler handler, long overdueAtNs, long deadlineNs) {
        long checkAtNs() {
            return earlier(overdueAtNs, deadlineNs);
        }
    }

    private final Long2ObjectHashMap<Request> requests = new Long2ObjectHashMap<>();

    /** No request is overdue or timed out before this time. */
    private long checkAtNs;

    private @Nullable MetadataSnapshot checkedIn;
    private boolean isSilent;

    int size() {
        return requests.size();
    }

    void add(long correlationId, ReplyHandler handler, long nowNs, long deadlineNs) {
        final long waitNs = handler.expectedWaitNs() + handler.extraWaitNs() + BrokerConnection.OVERDUE_NS;
        final Request request = new Request(handler, Deadlines.after(nowNs, waitNs), deadlineNs);
        checkAtNs = requests.isEmpty() ? request.checkAtNs() : earlier(checkAtNs, request.checkAtNs());
        requests.put(correlationId, request);
    }

    private static long earlier(long firstNs, long secondNs) {
        return Deadlines.passed(secondNs, firstNs) ? firstNs : secondNs;
    }

    @Nullable
    ReplyHandler remove(long correlationId) {
        final Request request = requests.remove(correlationId);
        return request == null ? null : request.handler;
    }

    /** Removes nothing if it runs out of memory. */
    List<ReplyHandler> removeAll() {
        final List<ReplyHandler> handlers = new ArrayList<>(requests.size());
        requests.values().forEach(request -> handlers.add(request.handler));
        requests.clear();
        return handlers;
    }

    /** Returns the time until a check can find a request overdue or timed out. */
    long quietNs(long nowNs) {
        return requests.isEmpty() ? Deadlines.FOREVER_NS : Deadlines.left(nowNs, checkAtNs);
    }

    boolean hasTimedOut(long nowNs) {
        if (quietNs(nowNs) <= 0) {
            for (Request request : requests.values()) {
                if (Deadlines.passed(nowNs, request.deadlineNs)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether a request that needs no waiting was overdue at the last check, and no reply has arrived since. */
    boolean isSilent() {
        return isSilent;
    }

    void endSilence() {
        isSilent = false;
    }

    /**
     * Returns whether any request is overdue. Removes those that now belong to another broker, if they are overdue or
     * have an extra wait, and passes them to {@code onMoved}.
     */
    boolean checkOverdue(HostPort address, MetadataSnapshot view, long nowNs, Consumer<ReplyHandler> onMoved) {
        boolean isOverdue = false;
        if (quietNs(nowNs) <= 0 || view != checkedIn) {
            long nextNs = Deadlines.after(nowNs, Deadlines.FOREVER_NS);
            for (var all = requests.values().iterator(); all.hasNext(); ) {
                final Request request = all.next();
                final ReplyHandler handler = request.handler;
                nextNs = earlier(nextNs, request.checkAtNs());
                final boolean isLate = Deadlines.passed(nowNs, request.overdueAtNs);
                isOverdue |= isLate;
                isSilent |= isLate && handler.expectedWaitNs() == 0;
                if ((isLate || handler.extraWaitNs() > 0) && handler.hasMovedFrom(address)) {
                    all.remove();
                    onMoved.accept(handler);
                }
            }
            checkAtNs = nextNs;
            checkedIn = view;
        }
        isSilent &= isOverdue;
        return isOverdue;
    }
}
