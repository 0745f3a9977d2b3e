package io.tidemark.sim;

import io.tidemark.log.LogSlice;
import io.tidemark.log.memory.Buffers;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.FrameCutter;
import io.tidemark.transport.Transport;
import io.tidemark.transport.TransportException;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.LaterVersion;
import io.tidemark.wire.WireFormatException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.function.Function;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** One end of a connection. Owned by its transport. */
final class SimConnection implements Connection {
    private static final int HIGH_WATER = 2 * 1024 * 1024;
    private static final int LOW_WATER = 512 * 1024;
    /** Field positions in a batch. */
    private static final int LENGTH_AT = 8;

    private static final int LENGTH_END = 12;
    private static final byte POISON = (byte) 0xdb;
    private static final int COVERED_AT = 21;

    private enum State {
        CONNECTING,
        OPEN,
        CLOSED
    }

    private static final class Piece {
        private final Kind kind;
        private final byte[] bytes;
        private final long arrivesNs;

        private Piece(Kind kind, byte[] bytes, long arrivesNs) {
            this.kind = kind;
            this.bytes = bytes;
            this.arrivesNs = arrivesNs;
        }
    }

    private enum Kind {
        OPEN,
        BYTES,
        END,
        RESET
    }

    private SimTransport transport;
    private final long id;
    private final String remoteAddress;
    private final ByteArrayOutputStream unflushed = new ByteArrayOutputStream();
    private final ArrayDeque<Piece> onTheWay = new ArrayDeque<>();
    /** Received, but not yet delivered to the handler. */
    private final ArrayDeque<byte[]> unread = new ArrayDeque<>();

    private final FrameCutter cutter;
    private @Nullable ConnectionHandler handler;
    private @Nullable SimConnection peer;
    private State state = State.CONNECTING;
    private boolean reading = true;
    private boolean readPosted;
    private boolean endReceived;
    private boolean closedByUs;
    private boolean ownerDead;
    private boolean wasUnwritable;
    private boolean closeNotified;
    private @Nullable Throwable cause;
    private int bytesOnTheWay;
    private int reservedBytes;
    private long lastArrivalNs;

    SimConnection(SimTransport transport, String remoteAddress, @Nullable ConnectionHandler handler) {
        this.transport = transport;
        this.id = transport.network().nextId();
        this.remoteAddress = remoteAddress;
        this.handler = handler;
        this.cutter = new FrameCutter(() -> reading && state == State.OPEN, this::onFrame);
        transport.opened(this);
    }

    static void pair(SimConnection a, SimConnection b) {
        a.peer = b;
        b.peer = a;
    }

    SimProcess process() {
        return transport.process();
    }

    @Nullable
    SimConnection peer() {
        return peer;
    }

    boolean isClosed() {
        return state == State.CLOSED;
    }

    boolean isOwnerDead() {
        return ownerDead;
    }

    private String host() {
        return process().machine.host;
    }

    boolean isBetween(String a, String b) {
        SimConnection other = peer;
        return other != null
                && ((host().equals(a) && other.host().equals(b))
                        || (host().equals(b) && other.host().equals(a)));
    }

    private SimScheduler scheduler() {
        return transport.network().world().scheduler();
    }

    private ConnectionHandler handler() {
        ConnectionHandler known = handler;
        if (known == null) {
            throw new IllegalStateException("connection has no handler: connection=" + id);
        }
        return known;
    }

    void accept(ConnectionHandler accepted) {
        handler = accepted;
        if (state == State.CONNECTING) {
            state = State.OPEN;
            accepted.onOpen(this);
        }
    }

    void sendOpen() {
        send(Kind.OPEN, new byte[0]);
    }

    void failConnecting(Throwable why) {
        if (state == State.CONNECTING && !closeNotified) {
            cause = why;
            send(Kind.RESET, new byte[0]);
            endSoon();
        }
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public String remoteAddress() {
        return remoteAddress;
    }

    @Override
    public boolean isOpen() {
        return state == State.OPEN;
    }

    @Override
    public boolean isWritable() {
        boolean writable = state == State.OPEN && bytesOnTheWay + unflushed.size() < HIGH_WATER;
        wasUnwritable |= !writable;
        return writable;
    }

    @Override
    public int reserveReply(int payloadBytes) {
        transport.network().onFetchSize(reservedBytes, payloadBytes);
        reservedBytes = payloadBytes;
        return payloadBytes;
    }

    @Override
    public boolean hasPartialFrame() {
        return cutter.hasKept();
    }

    @Override
    public void send(DirectBuffer header, int index, int length) {
        if (beginSend(header, index, length, 0)) {
            transport.network().countFrame();
        }
    }

    @Override
    public void send(
            DirectBuffer header, int index, int length, DirectBuffer payload, int payloadIndex, int payloadLength) {
        if (beginSend(header, index, length, payloadLength)) {
            putBatches(payload, payloadIndex, payloadLength);
            transport.network().countFrame();
        }
    }

    @Override
    public void send(DirectBuffer header, int index, int length, LogSlice[] payloads, int count) {
        try {
            long total = 0;
            for (int i = 0; i < count; i++) {
                total += payloads[i].length();
            }
            if (beginSend(header, index, length, total)) {
                for (int i = 0; i < count; i++) {
                    putBatches(payloads[i].buffer(), payloads[i].index(), payloads[i].length());
                }
                transport.network().countFrame();
            }
        } finally {
            for (int i = 0; i < count; i++) {
                payloads[i].close();
            }
        }
    }

    private boolean beginSend(DirectBuffer header, int index, int length, long payloadLength) {
        transport.checkOwner();
        byte[] message = process().isOfLaterVersion
                ? LaterVersion.of(
                        header, index, length, transport.network().world().versions())
                : copy(header, index, length);
        long frameLength = FrameDescriptor.frameLength(message.length, payloadLength);
        if (frameLength > FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT) {
            throw new TransportException("frame too long to be sent: frameLength=" + frameLength, null);
        }
        if (state != State.OPEN || process().isDead()) {
            return false;
        }
        putInt((int) frameLength);
        putInt(message.length);
        unflushed.writeBytes(message);
        return true;
    }

    private void putInt(int value) {
        for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
            unflushed.write(value >>> shift);
        }
    }

    /**
     * Corrupts only bytes that the batch checksum covers. The offset, length, epoch and message headers rely on the
     * transport's checksums.
     */
    private void putBatches(DirectBuffer source, int index, int length) {
        byte[] copy = copy(source, index, length);
        SimConnection other = peer;
        if (length > COVERED_AT && other != null && transport.network().isCorrupt(host(), other.host())) {
            int end = Math.min(length, LENGTH_END + source.getInt(index + LENGTH_AT, ByteOrder.BIG_ENDIAN));
            int at = COVERED_AT + world().nextInt(Math.max(1, end - COVERED_AT));
            copy[at] ^= (byte) (1 << world().nextInt(Byte.SIZE));
        }
        Integer chosen = other == null ? null : transport.network().changedByte(host(), other.host());
        if (chosen != null) {
            copy[chosen] ^= (byte) 1;
        }
        unflushed.writeBytes(copy);
    }

    private static byte[] copy(DirectBuffer source, int index, int length) {
        byte[] copy = new byte[length];
        source.getBytes(index, copy);
        return copy;
    }

    @Override
    public void flush() {
        transport.checkOwner();
        if (state != State.OPEN || process().isDead()) {
            unflushed.reset();
            return;
        }
        byte[] all = unflushed.toByteArray();
        unflushed.reset();
        if (all.length > 0) {
            transport.network().countSocketWrite();
        }
        int at = 0;
        while (at < all.length) {
            int count = Math.min(
                    all.length - at, transport.network().world().parameters().pieceBytes(world()));
            send(Kind.BYTES, Arrays.copyOfRange(all, at, at + count));
            at += count;
        }
    }

    private java.util.SplittableRandom world() {
        return transport.network().world().random();
    }

    @Override
    public void setReading(boolean on) {
        transport.checkOwner();
        reading = on;
        if (on && (!unread.isEmpty() || endReceived || cutter.hasKept())) {
            postRead();
        }
    }

    @Override
    public void handOver(Frame frame, Transport target, Function<Connection, ConnectionHandler> acceptor) {
        transport.checkOwner();
        if (state != State.OPEN) {
            return;
        }
        Frame first = frame.copy();
        ConnectionHandler before = handler();
        transport.post(() -> before.onClosed(this, null));
        transport.ended(this);
        transport = (SimTransport) target;
        transport.opened(this);
        // No events are delivered until the new owner takes over.
        handler = null;
        reading = false;
        if (transport.isClosed()) {
            breakNow("taken over by a closed transport");
            return;
        }
        transport.post(() -> {
            if (state == State.OPEN) {
                ConnectionHandler next = acceptor.apply(this);
                handler = next;
                reading = true;
                next.onOpen(this);
                onFrame(first);
                postRead();
            }
            if (state == State.OPEN) {
                handler().onReadComplete(this);
            }
        });
    }

    @Override
    public void close() {
        transport.checkOwner();
        if (state == State.CLOSED) {
            return;
        }
        closedByUs = true;
        Kind last = state == State.OPEN ? Kind.END : Kind.RESET;
        state = State.CLOSED;
        unflushed.reset();
        if (!process().isDead()) {
            send(last, new byte[0]);
        }
        notifyClosed();
    }

    private void send(Kind kind, byte[] bytes) {
        SimConnection other = peer;
        if (other == null) {
            return;
        }
        long latencyNs = transport.network().latencyNs(host(), other.host(), bytes.length);
        long arrivesNs = Math.max(lastArrivalNs, scheduler().nowNs() + latencyNs);
        onTheWay.addLast(new Piece(kind, bytes, arrivesNs));
        bytesOnTheWay += bytes.length;
        if (arrivesNs > lastArrivalNs) {
            lastArrivalNs = arrivesNs;
            scheduler().at(arrivesNs, this::arrive);
        } else {
            // This piece arrives together with its delayed predecessor.
            scheduler().passOver();
        }
    }

    /** Delivers the pieces that are due, unless the path is partitioned. */
    private void arrive() {
        SimConnection other = peer;
        if (other == null) {
            return;
        }
        while (!onTheWay.isEmpty()
                && onTheWay.getFirst().arrivesNs <= scheduler().nowNs()) {
            if (transport.network().isCut(host(), other.host()) || !other.process().machine.powered) {
                return;
            }
            other.take(onTheWay.removeFirst());
        }
    }

    /** Flow control: reading frees buffer space for the sender. */
    private void handedOver(int count) {
        SimConnection other = peer;
        if (other != null) {
            other.bytesOnTheWay -= count;
            other.updateWritable();
        }
    }

    private void updateWritable() {
        if (wasUnwritable && bytesOnTheWay < LOW_WATER && state == State.OPEN) {
            wasUnwritable = false;
            transport.post(() -> {
                if (state == State.OPEN) {
                    handler().onWritable(this);
                }
            });
        }
    }

    /** Returns whether this end can produce no further events. */
    boolean isSpent() {
        return state == State.CLOSED && onTheWay.isEmpty();
    }

    void retransmit() {
        if (!onTheWay.isEmpty()) {
            SimConnection other = peer;
            String to = other == null ? host() : other.host();
            scheduler().after(transport.network().latencyNs(host(), to, 0), this::arrive);
        }
    }

    private void take(Piece piece) {
        if (ownerDead || (state == State.CLOSED && piece.kind == Kind.BYTES)) {
            resetPeer();
            return;
        }
        switch (piece.kind) {
            case OPEN ->
                transport.post(() -> {
                    if (state == State.CONNECTING) {
                        state = State.OPEN;
                        handler().onOpen(this);
                    }
                });
            case BYTES -> {
                unread.addLast(piece.bytes);
                postRead();
            }
            case END -> {
                endReceived = true;
                postRead();
            }
            case RESET -> breakNow("reset by the peer");
        }
    }

    private void resetPeer() {
        SimConnection other = peer;
        if (other != null && !other.isClosed()) {
            other.resetSoon();
        }
    }

    /** Delivers a reset after the path's latency, unless the path is partitioned. */
    void resetSoon() {
        SimConnection other = peer;
        String from = other == null ? host() : other.host();
        scheduler().after(transport.network().latencyNs(from, host(), 0), () -> {
            if (!transport.network().isCut(from, host())) {
                breakHere("reset by the peer");
            }
        });
    }

    private void postRead() {
        if (!readPosted) {
            readPosted = true;
            transport.post(this::read);
        }
    }

    private void read() {
        readPosted = false;
        if (state != State.OPEN || !reading) {
            return;
        }
        try {
            boolean any = cutter.hasKept() || !unread.isEmpty();
            if (cutter.hasKept()) {
                cutter.resume();
            }
            while (state == State.OPEN && reading && !unread.isEmpty()) {
                byte[] bytes = unread.removeFirst();
                handedOver(bytes.length);
                cutter.onBytes(bytes);
            }
            if (any && state == State.OPEN && handler != null) {
                handler().onReadComplete(this);
            }
        } catch (WireFormatException broken) {
            cause = broken;
            SimConnection other = peer;
            if (other != null) {
                send(Kind.END, new byte[0]);
            }
            endSoon();
        }
        if (state == State.OPEN && endReceived && unread.isEmpty() && reading) {
            endSoon();
        }
    }

    private void onFrame(Frame frame) {
        transport.network().world().trace().mix(frame.templateId() * 1_000_003L + frame.payloadLength());
        SimConnection sender = peer;
        if (sender == null || sender.process().onArrival(frame, sender.isClosed())) {
            StaleRequests.check(process(), frame, () -> handler().onFrame(this, frame));
        }
        // overwrite the frame, to expose handlers that retain it.
        int length = frame.payloadIndex() + frame.payloadLength() - frame.headerIndex();
        Buffers.wrap(frame.buffer(), frame.headerIndex(), length).setMemory(0, length, POISON);
    }

    /** Breaks both ends at once and drops the bytes in flight. */
    void breakNow(String why) {
        SimConnection other = peer;
        breakHere(why);
        if (other != null) {
            other.breakHere(why);
        }
    }

    private void breakHere(String why) {
        if (state != State.CLOSED) {
            onTheWay.clear();
            unread.clear();
            cause = new IOException(why);
            endSoon();
        }
    }

    /** Handles the owner's death. The kernel either sends some flushed bytes and a reset, or stays silent. */
    void ownerDied(boolean sendsReset) {
        ownerDead = true;
        state = State.CLOSED;
        unflushed.reset();
        int keep = onTheWay.isEmpty() ? 0 : world().nextInt(onTheWay.size() + 1);
        while (onTheWay.size() > keep) {
            onTheWay.removeLast();
        }
        if (sendsReset) {
            send(Kind.RESET, new byte[0]);
        }
    }

    private void endSoon() {
        state = State.CLOSED;
        notifyClosed();
    }

    /** Deferred, because handlers are not reentrant. */
    private void notifyClosed() {
        if (!closeNotified) {
            closeNotified = true;
            transport.post(() -> {
                transport.ended(this);
                ConnectionHandler known = handler;
                if (known != null) {
                    known.onClosed(this, closedByUs ? null : cause);
                }
            });
        }
    }
}
