package io.tidemark.backup.internal.write;

import io.tidemark.backup.BackupDescription;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The callers that wait for a complete point. One round serves all that were waiting when it began, and a caller that
 * comes during a round waits for the next, because its records may be above that round's cut. Thread-safe.
 */
final class Flushes {
    /** One caller's wait. */
    static final class Request {
        private final CompletableFuture<BackupDescription> result = new CompletableFuture<>();

        /** The time of the first point whose round began after the request. Owned by the writer's thread. */
        private @Nullable Instant firstPoint;

        CompletableFuture<BackupDescription> result() {
            return result;
        }

        /**
         * Judges the point of a round that began after the request. With a backlog or with transactions, each point may
         * be behind its own cut, and yet have all of an earlier one. The caller's clock is not used, so that a clock
         * that is set back cannot make an old cut seem new.
         */
        boolean isServedBy(BackupDescription point) {
            if (firstPoint == null) {
                firstPoint = point.lastPoint();
            }
            final Instant complete = point.completeUpTo();
            return complete != null && !point.isDamaged() && (point.behind().isEmpty() || complete.isAfter(firstPoint));
        }
    }

    private final Set<Request> waiting = ConcurrentHashMap.newKeySet();
    private volatile String stopReason = "";

    /** Adds a request, which the caller must {@link #remove}. */
    Request add() {
        final Request request = new Request();
        waiting.add(request);
        if (!stopReason.isEmpty()) {
            request.result.cancel(false);
        }
        return request;
    }

    void remove(Request request) {
        waiting.remove(request);
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Returns the requests that a round may serve if it begins now. */
    List<Request> beforeRound() {
        return List.copyOf(waiting);
    }

    void onPoint(List<Request> beforeRound, BackupDescription point) {
        for (Request request : beforeRound) {
            if (request.isServedBy(point)) {
                waiting.remove(request);
                request.result.complete(point);
            }
        }
    }

    boolean hasAnyOf(List<Request> requests) {
        return requests.stream().anyMatch(waiting::contains);
    }

    /** Cancels the waiting requests, and all later ones. */
    void stop(String reason) {
        stopReason = reason;
        waiting.forEach(request -> request.result.cancel(false));
    }

    String stopReason() {
        return stopReason;
    }
}
