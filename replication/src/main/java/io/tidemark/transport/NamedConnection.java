package io.tidemark.transport;

import io.netty.util.concurrent.Future;
import io.tidemark.log.LogSlice;
import io.tidemark.log.memory.Buffers;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a host name, which tries every address of the name. Owned by the transport's thread.
 *
 * <p>The attempt at the next address starts when an earlier one fails, or after a delay, as in RFC 8305. A paused
 * process still accepts connections, so an open socket decides nothing: the handler's first frame goes to every attempt
 * that opens, and the first attempt with a reply is chosen. From then on, this class only forwards.
 */
final class NamedConnection implements Connection {
    private static final long DELAY_MIN_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long DELAY_MAX_NS = TimeUnit.MILLISECONDS.toNanos(250);

    private final NettyTransport transport;
    private final long id;
    private final ConnectRequest request;
    private final ConnectionHandler handler;
    private final AddressOrder order;
    private final Future<List<InetAddress>> lookup;
    private final List<Attempt> attempts = new ArrayList<>();
    private List<InetAddress> addresses = List.of();
    private @Nullable Future<?> timer;
    private @Nullable Attempt chosen;
    private @Nullable DirectBuffer firstFrame;

    /** When the next attempt is due, counted from the start of the request. */
    private long nextAttemptNs;

    private boolean wasOpened;
    private boolean hasReply;
    private boolean hasEnded;

    NamedConnection(
            NettyTransport transport,
            long id,
            ConnectRequest request,
            ConnectionHandler handler,
            AddressOrder order,
            Future<List<InetAddress>> lookup) {
        this.transport = transport;
        this.id = id;
        this.request = request;
        this.handler = handler;
        this.order = order;
        this.lookup = lookup;
    }

    /** Does whatever is due. Never calls the handler, and may be called at any time. */
    void advance() {
        if (chosen != null || hasEnded) {
            return;
        }
        final long elapsedNs = transport.nanoTime() - request.startNs();
        final long leftNs = request.timeoutNs() - elapsedNs;
        if (!lookup.isDone()) {
            if (leftNs > 0) {
                advanceAfter(leftNs);
            } else {
                end(request.timedOut(", cause=name lookup timed out"));
            }
        } else if (lookup.isSuccess()) {
            tryAddresses(elapsedNs, leftNs);
        } else {
            end(request.failed(lookup.cause()));
        }
    }

    private void tryAddresses(long elapsedNs, long leftNs) {
        if (addresses.isEmpty()) {
            addresses = order.update(lookup.getNow());
        }
        if (attempts.isEmpty() || (attempts.size() < addresses.size() && leftNs > 0 && elapsedNs >= nextAttemptNs)) {
            final Attempt attempt = new Attempt(addresses.get(attempts.size()));
            attempts.add(attempt);
            // The last address should still have half of the time.
            nextAttemptNs = elapsedNs + Math.max(DELAY_MIN_NS, Math.min(DELAY_MAX_NS, leftNs / 4 / addresses.size()));
            if (addresses.size() == 1) {
                choose(attempt);
                return;
            }
        }
        final long halfNs = request.timeoutNs() / 2;
        if (attempts.size() < addresses.size() && leftNs > 0) {
            advanceAfter(nextAttemptNs - elapsedNs);
        } else if (attempts.stream().allMatch(attempt -> attempt.isClosed)) {
            end(failure());
        } else if (rejection() != null || isRefused()) {
            // A silent address must not hold back a definite result until the caller has stopped waiting.
            if (elapsedNs >= halfNs) {
                end(failure());
            } else {
                advanceAfter(halfNs - elapsedNs);
            }
        }
    }

    private void advanceAfter(long delayNs) {
        if (timer != null) {
            timer.cancel(false);
        }
        timer = transport.schedule(this::advance, delayNs);
    }

    private @Nullable Attempt rejection() {
        return attempts.stream()
                .filter(attempt -> attempt.cause instanceof AuthenticationFailure)
                .findFirst()
                .orElse(null);
    }

    /**
     * A refusal counts as evidence that the peer has exited. An address at which the peer never listened refuses too,
     * so the refusal must come from all addresses, or from the one that served.
     */
    private boolean isRefused() {
        return !wasOpened
                && attempts.size() == addresses.size()
                && (attempts.stream().allMatch(Attempt::isRefused)
                        || attempts.stream()
                                .anyMatch(attempt -> attempt.isRefused() && order.isServing(attempt.address)));
    }

    private TransportException failure() {
        final String details = "address=" + request.peer() + ", attempts="
                + attempts.stream().map(Attempt::outcome).collect(Collectors.joining("; ", "[", "]"));
        if (rejection() != null) {
            return new AuthenticationFailure("no address accepted the connection: " + details);
        }
        return isRefused()
                ? new ConnectionRefusedException("connection refused: " + details, null)
                : new TransportException("cannot connect: " + details, null);
    }

    private void choose(Attempt attempt) {
        chosen = attempt;
        stopSearching();
    }

    private void end(@Nullable Throwable cause) {
        transport.defer(() -> handler.onClosed(this, cause));
        hasEnded = true;
        stopSearching();
    }

    /** Repeats what a lack of memory has cut short, which includes a lost timer. */
    void recover() {
        if (chosen != null || hasEnded) {
            stopSearching();
        } else {
            advance();
        }
    }

    private void stopSearching() {
        firstFrame = null;
        lookup.cancel(false);
        if (timer != null) {
            timer.cancel(false);
        }
        for (Attempt attempt : attempts) {
            if (attempt != chosen) {
                attempt.socket.close();
            }
        }
        transport.onSearchEnded(this);
    }

    /** Returns the chosen socket. A caller that goes beyond its first frame before a reply gets the first open one. */
    private Connection socket() {
        if (chosen == null && wasOpened && !hasEnded) {
            attempts.stream()
                    .filter(attempt -> attempt.socket.isOpen())
                    .findFirst()
                    .ifPresentOrElse(this::choose, () -> end(failure()));
        }
        return chosen == null ? new FailedConnection(id, request.peer()) : chosen.socket;
    }

    @Override
    public int skipAddress() {
        if (chosen == null) {
            return 1;
        }
        order.skip(chosen.address);
        return addresses.size();
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public String remoteAddress() {
        return chosen == null ? request.peer() : chosen.socket.remoteAddress();
    }

    @Override
    public boolean isOpen() {
        return chosen == null ? wasOpened && !hasEnded : chosen.socket.isOpen();
    }

    @Override
    public boolean isWritable() {
        return chosen == null ? isOpen() : chosen.socket.isWritable();
    }

    @Override
    public void send(DirectBuffer header, int index, int length) {
        if (chosen == null && firstFrame == null && isOpen()) {
            final byte[] copy = new byte[length];
            header.getBytes(index, copy);
            firstFrame = Buffers.wrap(copy);
            attempts.forEach(attempt -> attempt.socket.send(header, index, length));
        } else {
            socket().send(header, index, length);
        }
    }

    @Override
    public void send(
            DirectBuffer header, int index, int length, DirectBuffer payload, int payloadIndex, int payloadLength) {
        socket().send(header, index, length, payload, payloadIndex, payloadLength);
    }

    @Override
    public void send(DirectBuffer header, int index, int length, LogSlice[] payloads, int count) {
        socket().send(header, index, length, payloads, count);
    }

    @Override
    public int reserveReply(int payloadBytes) {
        return socket().reserveReply(payloadBytes);
    }

    @Override
    public boolean hasPartialFrame() {
        return chosen != null && chosen.socket.hasPartialFrame();
    }

    @Override
    public void flush() {
        if (chosen == null) {
            attempts.forEach(attempt -> attempt.socket.flush());
        } else {
            chosen.socket.flush();
        }
    }

    @Override
    public void setReading(boolean on) {
        socket().setReading(on);
    }

    @Override
    public void handOver(Frame frame, Transport target, Function<Connection, ConnectionHandler> acceptor) {
        socket().handOver(frame, target, acceptor);
    }

    @Override
    public void close() {
        transport.checkOwner();
        if (chosen != null) {
            chosen.socket.close();
        } else if (!hasEnded) {
            end(null);
        }
    }

    /** The socket to one address. */
    private final class Attempt implements ConnectionHandler {
        private final InetAddress address;
        private final Connection socket;
        private boolean isClosed;
        private @Nullable Throwable cause;

        Attempt(InetAddress address) {
            this.address = address;
            this.socket = transport.connect(request, address, this);
        }

        boolean isRefused() {
            return cause instanceof ConnectionRefusedException;
        }

        String outcome() {
            final String quiet = isClosed ? "closed by the peer" : "no reply";
            return address.getHostAddress() + ": "
                    + (isRefused() ? "connection refused" : cause == null ? quiet : cause.getMessage());
        }

        private boolean isAbandoned() {
            return hasEnded || (chosen != null && chosen != this);
        }

        @Override
        public void onOpen(Connection opened) {
            // The search does not know an attempt whose start ran out of memory.
            if (isAbandoned() || !attempts.contains(this)) {
                opened.close();
            } else if (!wasOpened) {
                wasOpened = true;
                handler.onOpen(NamedConnection.this);
            } else if (firstFrame != null) {
                opened.send(firstFrame, 0, firstFrame.capacity());
                opened.flush();
            }
        }

        @Override
        public void onFrame(Connection from, Frame frame) {
            if (isAbandoned()) {
                return;
            }
            if (!hasReply) {
                hasReply = true;
                order.prefer(address);
                choose(this);
            }
            handler.onFrame(NamedConnection.this, frame);
        }

        @Override
        public void onReadComplete(Connection read) {
            if (chosen == this) {
                handler.onReadComplete(NamedConnection.this);
            }
        }

        @Override
        public void onWritable(Connection changed) {
            if (chosen == this) {
                handler.onWritable(NamedConnection.this);
            }
        }

        @Override
        public void onClosed(Connection closed, @Nullable Throwable why) {
            isClosed = true;
            cause = why;
            if (chosen != this) {
                nextAttemptNs = 0;
                advance();
                return;
            }
            if (!hasReply && addresses.size() > 1) {
                order.skip(address);
            }
            handler.onClosed(NamedConnection.this, why);
        }
    }
}
