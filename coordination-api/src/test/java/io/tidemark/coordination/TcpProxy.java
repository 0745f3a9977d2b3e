package io.tidemark.coordination;

import io.tidemark.coordination.fixture.LinkProxy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A loopback TCP proxy that can close connections, or delay or drop their traffic while they stay open. */
public final class TcpProxy implements AutoCloseable {
    private final LinkProxy proxy;
    private final Gate requests = new RequestGate();
    private final Gate replies = new ReplyGate();
    private final AtomicLong lostRequestBytes = new AtomicLong();
    private final AtomicLong roundTrips = new AtomicLong();
    private final AtomicBoolean hasRequest = new AtomicBoolean();
    private final AtomicReference<@Nullable Trigger> trigger = new AtomicReference<>();
    private volatile boolean refusing;
    private volatile boolean losingRequests;

    private TcpProxy(int targetPort) {
        proxy = new LinkProxy(0, targetPort, 0, prefix -> refusing ? null : new LinkProxy.Link(requests, replies));
        proxy.listen();
    }

    /** Begins to forward from a free port of the loopback address to the given one. */
    public static TcpProxy to(int targetPort) {
        return new TcpProxy(targetPort);
    }

    /** The port for the client. */
    public int port() {
        return proxy.port();
    }

    /** Closes all current and new connections until {@link #heal}. */
    public void cut() {
        refusing = true;
        proxy.disconnect();
    }

    /** Lets no byte through in either direction, while the connections look alive, until {@link #heal}. */
    public void partition() {
        requests.hold();
        replies.hold();
    }

    /** Lets requests through and holds back the replies, until {@link #heal} or {@link #cut}. */
    public void holdReplies() {
        replies.hold();
    }

    /** Takes requests and never passes them on, until {@link #heal}. */
    public void loseRequests() {
        losingRequests = true;
    }

    /**
     * Begins a fault, such as {@link #loseRequests}, when the next request that contains an ASCII text arrives. The
     * fault then applies to that request, and not to the client's background traffic before it.
     */
    public void onRequest(String text, Runnable fault) {
        trigger.set(new Trigger(text, fault));
    }

    /** Returns whether the request of {@link #onRequest} has yet to arrive. */
    public boolean awaitsRequest() {
        return trigger.get() != null;
    }

    /** How many bytes of requests were lost so far. */
    public long lostRequestBytes() {
        return lostRequestBytes.get();
    }

    /** How often a reply has followed a request. It is exact while one connection is in use. */
    public long roundTrips() {
        return roundTrips.get();
    }

    /** Clears all faults. Delayed traffic is delivered on connections that are still open. */
    public void heal() {
        refusing = false;
        losingRequests = false;
        requests.open();
        replies.open();
    }

    @Override
    public void close() {
        proxy.close();
        heal();
    }

    private record Trigger(String text, Runnable fault) {}

    private final class RequestGate extends Gate {
        @Override
        public boolean passes(ByteBuffer bytes) throws IOException {
            Trigger next = trigger.get();
            if (next != null
                    && StandardCharsets.ISO_8859_1
                            .decode(bytes.duplicate())
                            .toString()
                            .contains(next.text())) {
                next.fault().run();
                trigger.set(null);
            }
            pass();
            if (losingRequests) {
                lostRequestBytes.addAndGet(bytes.remaining());
                return false;
            }
            hasRequest.set(true);
            return true;
        }
    }

    private final class ReplyGate extends Gate {
        @Override
        public boolean passes(ByteBuffer bytes) throws IOException {
            if (hasRequest.getAndSet(false)) {
                roundTrips.incrementAndGet();
            }
            return super.passes(bytes);
        }
    }

    /** Holds back data, but neither a new connection nor the end of an idle one. */
    private static class Gate implements LinkProxy.Direction {
        private boolean held;

        @Override
        public boolean isOpen() {
            return true;
        }

        @Override
        public boolean passes(ByteBuffer bytes) throws IOException {
            pass();
            return true;
        }

        synchronized void hold() {
            held = true;
        }

        synchronized void open() {
            held = false;
            notifyAll();
        }

        synchronized void pass() throws IOException {
            while (held) {
                try {
                    wait();
                } catch (InterruptedException interrupted) {
                    throw new IOException("proxy was interrupted", interrupted);
                }
            }
        }
    }
}
