package io.tidemark.conductor.session;

import io.tidemark.coordination.Session;
import io.tidemark.coordination.SessionListener;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The session of one incarnation. During a live move it has a session in both stores and is valid only while both are,
 * so the broker's lease ends before its registration does in whichever store turns out to be the usable one.
 *
 * <p>Changed by the conductor; any thread may read or close it.
 */
final class SpanningSession implements Session {
    private final CompletableFuture<State> terminated = new CompletableFuture<>();
    private volatile Members members;

    /**
     * The target may grant a shorter TTL, so its margin has a limit of its own. A TTL of 30 s in the source gives a
     * margin of 10 s. A session of 6 s never has that much left, so the lease would end when the broker joins.
     */
    private record Members(Session current, @Nullable Session next, Duration nextMarginMax) {}

    SpanningSession(Session first) {
        members = new Members(first, null, Duration.ZERO);
        endWith(first);
    }

    /** Returns the session in the store that the broker uses. */
    Session current() {
        return members.current();
    }

    /** Makes the validity depend on a session in the target as well (R21). */
    void join(Session next) {
        members = new Members(current(), next, next.ttl().dividedBy(LeaseHolder.MARGIN_DIVISOR));
        endWith(next);
    }

    /** Keeps only one of the two sessions. Returns false, and changes nothing, unless both have been valid so far. */
    boolean keepOnly(Session kept) {
        if (!isValid(Duration.ZERO)) {
            return false;
        }
        members = new Members(kept, null, Duration.ZERO);
        return true;
    }

    private void endWith(Session member) {
        var unused = member.terminated().thenAccept(end -> {
            Members now = members;
            if (member == now.current() || member == now.next()) {
                terminated.complete(end);
            }
        });
    }

    @Override
    public boolean isValid(Duration margin) {
        Members now = members;
        Session next = now.next();
        Duration nextMax = now.nextMarginMax();
        return now.current().isValid(margin)
                && (next == null || next.isValid(margin.compareTo(nextMax) < 0 ? margin : nextMax));
    }

    @Override
    public long id() {
        return current().id();
    }

    @Override
    public Duration ttl() {
        return current().ttl();
    }

    @Override
    public State state() {
        return terminated.getNow(current().state());
    }

    @Override
    public void addListener(SessionListener listener) {
        current().addListener(listener);
    }

    @Override
    public CompletionStage<State> terminated() {
        return terminated;
    }

    @Override
    public CompletionStage<@Nullable Void> closeAsync() {
        Members now = members;
        Session next = now.next();
        return next == null
                ? now.current().closeAsync()
                : now.current().closeAsync().runAfterBoth(next.closeAsync(), () -> {});
    }

    @Override
    public void close() {
        Members now = members;
        now.current().close();
        if (now.next() != null) {
            now.next().close();
        }
    }
}
