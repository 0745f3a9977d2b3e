package io.tidemark.transport;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Checks the deadlines of a transport's accepted connections and bounds their handshakes. Transport thread only. */
final class InboundGuards {
    static final int HANDSHAKES_MIN = 64;

    private static final int HANDSHAKES_MAX = 1024;

    private final InboundLimits limits;
    private final int handshakesMax;
    private final Set<InboundGuard> all = new LinkedHashSet<>();
    private final Set<InboundGuard> handshaking = new LinkedHashSet<>();
    private final Queue<InboundGuard> evicted = new ConcurrentLinkedQueue<>();
    private final NettyTransport transport;

    InboundGuards(InboundLimits limits, NettyTransport transport) {
        this.transport = transport;
        this.limits = limits;
        this.handshakesMax = Math.max(
                HANDSHAKES_MIN, Math.min(HANDSHAKES_MAX, limits.clients().max() / 4));
    }

    InboundGuard add(NettyConnection connection) {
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
        for (InboundGuard guard : List.copyOf(all)) {
            guard.check(intervalNs);
        }
    }
}
