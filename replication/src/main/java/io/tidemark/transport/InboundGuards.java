package io.tidemark.transport;

import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Checks the deadlines of a transport's accepted connections and bounds their handshakes. Transport thread only. */
final class InboundGuards {
    static final int HANDSHAKES_MIN = 64;

    private static final int HANDSHAKES_MAX = 1024;
    private static final long CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long ACCEPT_BACKOFF_MS = 100;

    private final InboundLimits limits;
    private final EventLoop loop;
    private final int handshakesMax;
    private final Set<InboundGuard> all = new LinkedHashSet<>();
    private final Set<InboundGuard> handshaking = new LinkedHashSet<>();
    private final Queue<InboundGuard> evicted = new ConcurrentLinkedQueue<>();
    private final NettyTransport transport;
    private @Nullable Future<?> timer;

    InboundGuards(InboundLimits limits, EventLoop loop, NettyTransport transport) {
        this.transport = transport;
        this.limits = limits;
        this.loop = loop;
        this.handshakesMax = Math.max(
                HANDSHAKES_MIN, Math.min(HANDSHAKES_MAX, limits.clients().max() / 4));
    }

    InboundGuard add(NettyConnection connection) {
        if (timer == null) {
            timer = loop.scheduleWithFixedDelay(
                    () -> check(CHECK_INTERVAL_NS), CHECK_INTERVAL_NS, CHECK_INTERVAL_NS, TimeUnit.NANOSECONDS);
        }
        if (handshaking.size() >= handshakesMax) {
            // Rejecting the new connection instead would let silent ones lock out brokers.
            handshaking.iterator().next().close(ConnectionProblem.TOO_MANY_HANDSHAKES);
        }
        final InboundGuard guard = new InboundGuard(this, limits, connection);
        all.add(guard);
        handshaking.add(guard);
        connection.memory().join(limits.replyMemory(), () -> {
            evicted.add(guard);
            transport.execute(this::closeEvicted);
        });
        return guard;
    }

    /** Also called between frames, because one cycle can make more replies than the budget holds. */
    void closeEvicted() {
        while (!evicted.isEmpty()) {
            evicted.remove().evict();
        }
    }

    ReplyMemory replyMemory() {
        return limits.replyMemory();
    }

    void report(ConnectionProblem problem, String details) {
        limits.problems().onProblem(problem, details);
    }

    /** Makes a connection that was quiet the last to be closed for a new one. */
    void onHandshakeStarted(InboundGuard guard) {
        if (handshaking.remove(guard)) {
            handshaking.add(guard);
        }
    }

    void onAdmitted(InboundGuard guard) {
        handshaking.remove(guard);
    }

    void remove(InboundGuard guard) {
        handshaking.remove(guard);
        all.remove(guard);
    }

    void check(long intervalNs) {
        transport.chunks().trim();
        try {
            for (InboundGuard guard : List.copyOf(all)) {
                guard.check(intervalNs);
            }
        } catch (OutOfMemoryError e) {
            // Netty would cancel the timer. The next check catches up.
        }
    }

    /** Returns a listener's handler that reports a failed accept and pauses accepting. */
    ChannelHandler acceptBackoff() {
        return ListeningSockets.backoff(
                ACCEPT_BACKOFF_MS,
                failure ->
                        limits.problems().onProblem(ConnectionProblem.ACCEPT_FAILED, "cause=" + failure.getMessage()));
    }
}
