package io.tidemark.client.internal.agent;

import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lends the state of a client to one other thread at a time while the client's thread is parked. The client's thread
 * takes it back before it calls a handler or leaves {@link #park}, and waits for the borrower if necessary.
 */
final class LendingTransport implements Transport {
    static final int FREE = 1;

    private static final int OWNED = 0;
    private static final int LENT = 2;
    private static final int SPINS = 256;
    private static final long PAUSE_NS = 20_000;

    private static final AtomicIntegerFieldUpdater<LendingTransport> STATE =
            AtomicIntegerFieldUpdater.newUpdater(LendingTransport.class, "state");

    /** The borrower stores {@link #FREE} when it is done, which needs no stack. */
    volatile int state = OWNED;

    private final Transport transport;
    private final Thread owner = Thread.currentThread();
    /** Whether the owner has yet to take the state back. The owner's. */
    private boolean isOffered;

    LendingTransport(Transport transport) {
        this.transport = transport;
    }

    /** Thread-safe, and never waits. */
    boolean tryBorrow() {
        return state == FREE && STATE.compareAndSet(this, FREE, LENT);
    }

    @Override
    public void park(long timeoutNs) {
        isOffered = true;
        state = FREE;
        try {
            transport.park(timeoutNs);
        } finally {
            reclaim();
        }
    }

    /** A borrower calls handlers too, for its own reply. */
    private void reclaim() {
        if (Thread.currentThread() == owner && isOffered) {
            boolean isInterrupted = false;
            int spins = SPINS;
            while (!STATE.compareAndSet(this, FREE, OWNED)) {
                if (spins > 0) {
                    spins--;
                    Thread.onSpinWait();
                } else {
                    isInterrupted |= Thread.interrupted();
                    LockSupport.parkNanos(this, PAUSE_NS);
                }
            }
            isOffered = false;
            if (isInterrupted) {
                owner.interrupt();
            }
        }
    }

    @Override
    public Connection connect(String host, int port, long timeoutNs, ConnectionHandler handler) {
        return transport.connect(host, port, timeoutNs, new Reclaiming(handler));
    }

    @Override
    public int poll() {
        return transport.poll();
    }

    @Override
    public int pollAfterPark() {
        return transport.pollAfterPark();
    }

    @Override
    public void wakeUp() {
        transport.wakeUp();
    }

    @Override
    public InetSocketAddress listen(String host, int port, Function<Connection, ConnectionHandler> acceptor) {
        return transport.listen(host, port, acceptor);
    }

    @Override
    public void close() {
        transport.close();
    }

    private final class Reclaiming implements ConnectionHandler {
        private final ConnectionHandler handler;

        Reclaiming(ConnectionHandler handler) {
            this.handler = handler;
        }

        @Override
        public void onOpen(Connection connection) {
            reclaim();
            handler.onOpen(connection);
        }

        @Override
        public void onFrame(Connection connection, Frame frame) {
            reclaim();
            handler.onFrame(connection, frame);
        }

        @Override
        public void onReadComplete(Connection connection) {
            reclaim();
            handler.onReadComplete(connection);
        }

        @Override
        public void onWritable(Connection connection) {
            reclaim();
            handler.onWritable(connection);
        }

        @Override
        public void onClosed(Connection connection, @Nullable Throwable cause) {
            reclaim();
            handler.onClosed(connection, cause);
        }
    }
}
