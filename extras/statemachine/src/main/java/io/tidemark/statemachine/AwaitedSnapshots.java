package io.tidemark.statemachine;

import io.tidemark.client.TidemarkException;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The requests that this host has left to other hosts. Any later snapshot answers them. Thread-safe. */
final class AwaitedSnapshots {
    private static final int REQUESTS_MAX = 1024;

    /** Longer than another host takes to replace a request. */
    private static final long WAIT_MIN_NS = 10_000_000_000L;

    private final long waitNs;
    private final ArrayDeque<Request> requests = new ArrayDeque<>();

    /** When another host was last seen to write a snapshot or to postpone one. */
    private long activeNs = System.nanoTime();

    private record Request(long offset, CompletableFuture<Long> future, TidemarkException timeout, long sinceNs) {}

    AwaitedSnapshots(HostContext host) {
        this.waitNs = Math.max(WAIT_MIN_NS, host.settings.timeout().toNanos());
    }

    synchronized void add(long offset, CompletableFuture<Long> future, TidemarkException timeout, long nowNs) {
        requests.add(new Request(offset, future, timeout, nowNs));
    }

    /** Completes the requests that a snapshot answers, and fails those that have waited too long. */
    void complete(long snapshotOffset, boolean isOtherHostActive, long nowNs) {
        for (Request first = first(); first != null; first = first()) {
            if (first.offset <= snapshotOffset) {
                first.future.complete(snapshotOffset);
            } else if (isOverdue(first, isOtherHostActive, nowNs)) {
                first.future.completeExceptionally(first.timeout);
            } else {
                return;
            }
            remove(first);
        }
    }

    private synchronized boolean isOverdue(Request request, boolean isOtherHostActive, long nowNs) {
        activeNs = isOtherHostActive ? nowNs : activeNs;
        return requests.size() > REQUESTS_MAX || Math.min(nowNs - request.sinceNs, nowNs - activeNs) >= waitNs;
    }

    void close(TidemarkException reason) {
        for (Request first = first(); first != null; first = first()) {
            Persistently.fail(first.future, reason);
            remove(first);
        }
    }

    private synchronized @Nullable Request first() {
        return requests.peek();
    }

    private synchronized void remove(Request request) {
        requests.remove(request);
    }
}
