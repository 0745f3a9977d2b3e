package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.tidemark.log.LogSlice;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.OldPeerException;
import io.tidemark.wire.WireFormatException;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A connection over a Netty channel, and the channel's last handler. Owned by the transport's thread.
 *
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>event</th><th>to</th></tr>
 * <tr><td>CONNECTING</td><td>connected or accepted, and any TLS handshake done</td><td>OPEN</td></tr>
 * <tr><td>CONNECTING</td><td>refused, timed out, closed locally</td><td>CLOSED</td></tr>
 * <tr><td>OPEN</td><td>closed by either side, reset, invalid bytes</td><td>CLOSED</td></tr>
 * </table>
 */
final class NettyConnection implements RawConnection, FrameSink {
    private enum State {
        CONNECTING,
        OPEN,
        CLOSED
    }

    private final NettyTransport transport;
    private final long id;
    private final Channel channel;
    private final boolean isOutbound;
    private final ReplyMemory.Account memory = new ReplyMemory.Account();
    private final SendBuffer sendBuffer;
    private final ReceiveAllocator receive;
    private final ReplyBuffers.Holder replyHolder;
    private final ChannelFutureListener onClose = done -> onChannelClosed();
    private final MutableDirectBuffer decrypted = Buffers.empty();
    private FrameAssembler assembler;
    private @Nullable TlsSession tls;
    private @Nullable Runnable whenConnected;
    private @Nullable InboundGuard guard;
    private String remoteAddress;
    private @Nullable ConnectionHandler handler;
    private State state = State.CONNECTING;
    private boolean reading = true;
    private boolean resumeDeferred;
    private boolean writableDeferred;
    private boolean closedByUs;
    private boolean wasConnecting;
    private boolean isCloseDeferred;
    private boolean isLeaving;
    private boolean hasRead;
    private @Nullable Throwable cause;

    NettyConnection(
            NettyTransport transport, long id, Channel channel, ReceiveAllocator receive, String remoteAddress) {
        this.transport = transport;
        this.id = id;
        this.channel = channel;
        this.isOutbound = channel.parent() == null;
        this.receive = receive;
        this.replyHolder = transport.replyBuffers().newHolder();
        this.remoteAddress = remoteAddress;
        this.sendBuffer = new SendBuffer(channel, new ChunkSource(transport.chunks(), memory), this::deferWritable);
        this.assembler = new FrameAssembler(transport.frameLengthMax(), this);
        channel.closeFuture().addListener(onClose);
    }

    /** Call this before the connection is guarded. */
    void useRawFraming() {
        assembler = new FrameAssembler(Framing.RAW, transport.frameLengthMax(), this);
    }

    void handler(ConnectionHandler value) {
        handler = value;
    }

    private ConnectionHandler handler() {
        final ConnectionHandler known = handler;
        if (known == null) {
            throw new IllegalStateException("connection has no handler: connection=" + id);
        }
        return known;
    }

    /** Puts an accepted connection under the broker's limits. */
    void guard(InboundGuard value) {
        guard = value;
        receive.limitReadsBy(value);
        assembler.frameLengthMax(MemoryAccount.SMALL_FRAME_BYTES);
    }

    /** Replaces opening the connection once the socket is ready. */
    void whenConnected(Runnable action) {
        whenConnected = action;
    }

    /** Lets the first bytes of an accepted connection decide between TLS and plaintext. */
    void detectProtocol() {
        channel.pipeline().addFirst(new TlsDetector(this));
        if (transport.tls().acceptsTls() || assembler.framing == Framing.RAW) {
            // The handler must not send before the decision.
            whenConnected(() -> {});
        }
    }

    /** {@code earlier} holds the bytes that arrived before the current read. */
    void onProtocolDetected(boolean isTls, byte[] earlier) {
        if (!isTls) {
            if (violatesTlsRequirement()) {
                transport.report(ConnectionProblem.TLS_REQUIRED, "peer=" + remoteAddress);
            }
            open();
            assembler.onBytes(Buffers.wrap(earlier), 0, earlier.length);
        } else if (transport.tls().acceptsTls()) {
            // The guard limits the time for the handshake.
            startTls(transport.tls().newServerEngine(), 0);
            channel.pipeline().fireChannelRead(Unpooled.wrappedBuffer(earlier));
        } else {
            transport.report(ConnectionProblem.TLS_NOT_ENABLED, "peer=" + remoteAddress);
            ForeignProtocols.rejectTls(sendBuffer);
            close();
        }
    }

    /** The connection opens when the session reports the channel as active again. */
    void startTls(SSLEngine engine, long timeoutMs) {
        tls = new TlsSession(transport, this, channel, engine);
        tls.start(timeoutMs);
    }

    void adoptTls(@Nullable TlsSession session) {
        tls = session;
        if (session != null) {
            session.moveTo(transport, this);
        }
    }

    @Override
    public @Nullable String peerPrincipal() {
        return tls == null ? null : tls.principal();
    }

    @Override
    public boolean violatesTlsRequirement() {
        return tls == null && !isOutbound && transport.tls().requiresTls();
    }

    @Override
    public boolean isEncrypted() {
        return tls != null;
    }

    @Override
    public <T> void checkPassword(Supplier<T> check, Consumer<T> then) {
        transport.handshakeThreads().checkPassword(this, channel, check, then);
    }

    @Override
    public boolean admit(boolean isBroker) {
        if (guard != null && !guard.admit(isBroker, () -> transport.execute(this::updateMemory))) {
            return false;
        }
        assembler.frameLengthMax(transport.frameLengthMax());
        return true;
    }

    @Override
    public void report(ConnectionProblem problem, String details) {
        if (guard != null) {
            guard.report(problem, details);
        }
    }

    /** Charges the buffered bytes to the memory budget, and pauses or resumes reading accordingly. */
    void updateMemory() {
        if (guard != null) {
            guard.updateMemory(assembler);
            updateAutoRead();
        }
    }

    private void updateAutoRead() {
        // Held frames go first, or each pause would add another read to them.
        final boolean on = reading && !resumeDeferred && !isLeaving && (guard == null || !guard.isWaitingForMemory());
        if (on != channel.config().isAutoRead()) {
            channel.config().setAutoRead(on);
        }
    }

    Channel channel() {
        return channel;
    }

    SendBuffer sendBuffer() {
        return sendBuffer;
    }

    boolean isReceivingFrame() {
        return reading && assembler.hasGathered();
    }

    boolean isWaitingForHandler() {
        return !reading || handler().hasPendingRequests();
    }

    /** Returns the handler to add to this channel's pipeline. */
    ChannelInboundHandlerAdapter events() {
        return new Events();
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
        return state == State.OPEN && channel.isWritable() && sendBuffer.hasRoom();
    }

    @Override
    public void send(DirectBuffer header, int index, int length) {
        send(header, index, length, header, index, 0);
    }

    @Override
    public void send(
            DirectBuffer header, int index, int length, DirectBuffer payload, int payloadIndex, int payloadLength) {
        if (beginSend(length, payloadLength)) {
            try {
                sendBuffer.beginFrame(header, index, length, payloadLength);
                sendBuffer.copy(payload, payloadIndex, payloadLength);
            } catch (OutOfMemoryError e) {
                closeFor(e);
            }
        }
    }

    @Override
    public void send(DirectBuffer header, int index, int length, LogSlice[] payloads, int count) {
        boolean sent = false;
        try {
            long payloadLength = 0;
            for (int i = 0; i < count; i++) {
                payloadLength += payloads[i].length();
            }
            if (beginSend(length, payloadLength)) {
                sendBuffer.beginFrame(header, index, length, (int) payloadLength);
                for (int i = 0; i < count; i++) {
                    sendBuffer.add(payloads[i]);
                }
                sent = true;
            }
        } catch (OutOfMemoryError e) {
            closeFor(e);
        } finally {
            if (!sent) {
                for (int i = 0; i < count; i++) {
                    payloads[i].close();
                }
            }
        }
    }

    @Override
    public void write(DirectBuffer bytes, int index, int length) {
        if (state == State.OPEN) {
            sendBuffer.copy(bytes, index, length);
        }
    }

    @Override
    public void write(LogSlice slice) {
        try (slice) {
            if (state == State.OPEN) {
                sendBuffer.add(slice);
            }
        }
    }

    @Override
    public ReplyMemory.Account memory() {
        return memory;
    }

    @Override
    public RequestMemory.@Nullable Reservation takeReservation() {
        return guard == null ? null : guard.takeReservation();
    }

    private boolean beginSend(int headerLength, long payloadLength) {
        transport.checkOwner();
        if (headerLength < FrameDescriptor.HEADER_LENGTH_MIN) {
            throw new IllegalArgumentException("no message header: headerLength=" + headerLength);
        }
        final long frameLength = FrameDescriptor.frameLength(headerLength, payloadLength);
        if (frameLength > transport.frameLengthMax()) {
            throw new TransportException(
                    "frame too long to be sent: frameLength=" + frameLength + ", max=" + transport.frameLengthMax()
                            + ", peer=" + remoteAddress + "; send less at once",
                    null);
        }
        return state == State.OPEN;
    }

    @Override
    public void flush() {
        if (state == State.OPEN) {
            try {
                sendBuffer.flush();
            } catch (OutOfMemoryError e) {
                closeFor(e);
            }
        }
        transport.closeEvicted();
    }

    @Override
    public void setReading(boolean on) {
        transport.checkOwner();
        if (reading == on || state == State.CLOSED) {
            return;
        }
        reading = on;
        if (on && assembler.hasGathered() && !resumeDeferred) {
            // Defer, to avoid re-entering the caller.
            transport.defer(this::resume);
            resumeDeferred = true;
        }
        updateAutoRead();
    }

    private void resume() {
        resumeDeferred = false;
        if (!takesFrames()) {
            return;
        }
        try {
            assembler.resume();
            updateMemory();
            updateAutoRead();
            if (state == State.OPEN) {
                onReadComplete();
            }
        } catch (WireFormatException | OutOfMemoryError e) {
            closeFor(e);
        }
    }

    @Override
    public void handOver(Frame frame, Transport target, Function<Connection, ConnectionHandler> acceptor) {
        transport.checkOwner();
        if (!(target instanceof NettyTransport next)) {
            throw new IllegalArgumentException("a connection stays with its kind of transport: target=" + target);
        }
        if (state != State.OPEN || isLeaving) {
            return;
        }
        isLeaving = true;
        final Frame first = frame.copy();
        channel.config().setAutoRead(false);
        // Netty deregisters after the current events, so no read is in progress by then.
        final ChannelFuture unused = channel.deregister().addListener(done -> leave(next, first, acceptor));
    }

    private void leave(NettyTransport next, Frame first, Function<Connection, ConnectionHandler> acceptor) {
        if (state != State.OPEN) {
            // Closed meanwhile; the handler is notified separately.
            return;
        }
        if (tls != null && !tls.isDrained()) {
            close();
            return;
        }
        channel.closeFuture().removeListener(onClose);
        channel.pipeline().remove(Events.class);
        next.adopt(new Handover(channel, receive, remoteAddress, tls, first, assembler.takeGathered(), acceptor));
        tls = null;
        onChannelClosed();
    }

    /** Delivers the frame and the remaining bytes that the previous transport had read. */
    void resumeAfterHandover(Frame first, DirectBuffer rest) {
        hasRead = true;
        open();
        try {
            if (state == State.OPEN) {
                onFrame(first);
                assembler.onBytes(rest, 0, rest.capacity());
                updateMemory();
            }
            if (state == State.OPEN) {
                onReadComplete();
                updateAutoRead();
            }
        } catch (WireFormatException | OutOfMemoryError e) {
            closeFor(e);
        }
    }

    @Override
    public void close() {
        transport.checkOwner();
        closedByUs = true;
        closeChannel();
    }

    /** Closes, and frees the replies without waiting for the end of the cycle. */
    void closeAndFree() {
        if (state != State.CLOSED) {
            close();
            releaseSendBuffer();
            handler().onEvicted();
        }
    }

    private void releaseSendBuffer() {
        if (tls != null) {
            tls.release();
        }
        sendBuffer.release();
    }

    private void closeChannel() {
        // The listener on the close future handles the result.
        final ChannelFuture unused = channel.close();
    }

    /** Repeats a close that ran out of memory, which Netty does not report. Does nothing to an intact connection. */
    void finishClose() {
        if (state == State.CLOSED || !channel.isOpen()) {
            onChannelClosed();
        } else if (closedByUs || cause != null) {
            closeChannel();
        }
    }

    /** Closes after a failure. The handler receives the first failure, unless a local close preceded it. */
    void closeFor(Throwable failure) {
        if (isOutbound && failure instanceof OldPeerException) {
            transport.report(ConnectionProblem.OLD_PEER, "peer=" + remoteAddress + ", cause=" + failure.getMessage());
        }
        setCause(failure);
        closeChannel();
    }

    void setCause(Throwable failure) {
        // Netty may report the close before its cause.
        if (!closedByUs && cause == null) {
            cause = failure;
        }
    }

    @Override
    public boolean takesFrames() {
        return reading && state == State.OPEN && !isLeaving;
    }

    @Override
    public void onFrame(Frame frame) {
        try {
            handler().onFrame(this, frame);
        } catch (OutOfMemoryError e) {
            failInHandler(e);
        }
        if (guard != null) {
            guard.onFrame();
        }
        transport.closeEvicted();
    }

    private void onReadComplete() {
        try {
            handler().onReadComplete(this);
        } catch (OutOfMemoryError e) {
            failInHandler(e);
        }
    }

    /** Only the owner knows what a handler has left undone. The connection's own failed allocations just close it. */
    private void failInHandler(OutOfMemoryError failure) {
        transport.fail(failure);
        closeFor(failure);
    }

    private void onChannelClosed() {
        if (isCloseDeferred) {
            return;
        }
        wasConnecting |= state == State.CONNECTING;
        state = State.CLOSED;
        memory.leave();
        final FrameAssembler rest =
                assembler.framing == Framing.RAW && !closedByUs && !wasConnecting && !isStreamBroken(cause)
                        ? assembler
                        : null;
        final FrameAssembler empty = new FrameAssembler(assembler.framing, transport.frameLengthMax(), this);
        // Defer: Netty releases its buffers after it reports the close, and the handler must not be re-entered.
        transport.defer(() -> {
            if (tls != null && wasConnecting) {
                setCause(TlsErrors.closedInHandshake());
            }
            releaseSendBuffer();
            replyHolder.release();
            transport.onConnectionClosed(this);
            if (rest != null) {
                deliverRest(rest);
            }
            if (handler != null) {
                handler.onClosed(this, cause);
            }
        });
        isCloseDeferred = true;
        // Drop the buffer together with its budget. The old assembler may still be delivering a frame.
        assembler = empty;
        final InboundGuard released = guard;
        guard = null;
        if (released != null) {
            released.onClosed(cause);
        }
    }

    private static boolean isStreamBroken(@Nullable Throwable failure) {
        return failure instanceof WireFormatException || failure instanceof OutOfMemoryError;
    }

    private void deliverRest(FrameAssembler rest) {
        try {
            rest.deliverRest();
        } catch (WireFormatException e) {
            setCause(e);
        }
    }

    private void open() {
        if (state == State.CONNECTING && channel.isActive()) {
            state = State.OPEN;
            remoteAddress = NettyTransport.text(channel.remoteAddress(), remoteAddress);
            handler().onOpen(this);
        }
    }

    private void onRead(ByteBuf bytes) {
        if (!hasRead && !assembler.hasGathered()) {
            ForeignProtocols.rejectHttp(bytes, assembler.framing, isOutbound, sendBuffer);
        }
        hasRead = true;
        transport.onRead(bytes.readableBytes());
        final ReplyBuffer replies = replyHolder.buffer();
        if (replies != null) {
            if (tls == null) {
                replies.deliverTo(assembler);
            } else {
                replies.copyAndDeliver(bytes, assembler);
            }
            return;
        }
        if (tls == null) {
            assembler.onBytes(transport.received(), bytes.readerIndex(), bytes.readableBytes());
        } else {
            decrypted.wrap(bytes.array());
            assembler.onBytes(decrypted, bytes.arrayOffset() + bytes.readerIndex(), bytes.readableBytes());
            // Do not keep the array alive.
            decrypted.wrap(0, 0);
        }
        updateMemory();
        if (isOutbound
                && assembler.partialFrameBytes() >= ReplyBuffer.FRAME_BYTES_MIN
                && transport.mayAddReplyBuffer()) {
            replyHolder.acquire();
            selectReadBuffer();
        }
    }

    /** Frees what a client's connection has allocated for large replies, unless one is arriving. */
    void shrink() {
        if (!hasPartialFrame()) {
            receive.readIntoOwn(null);
            replyHolder.release();
            assembler.trim();
        }
    }

    private void selectReadBuffer() {
        receive.readIntoOwn(tls == null ? replyHolder.buffer() : null);
    }

    @Override
    public int reserveReply(int payloadBytes) {
        if (state != State.OPEN) {
            return payloadBytes;
        }
        final int granted = replyHolder.reserve(payloadBytes);
        selectReadBuffer();
        return granted;
    }

    @Override
    public boolean hasPartialFrame() {
        final ReplyBuffer replies = replyHolder.buffer();
        return assembler.hasGathered() || (replies != null && !replies.isEmpty());
    }

    private void deferWritable() {
        if (!writableDeferred) {
            transport.defer(this::onWritabilityChanged);
            writableDeferred = true;
        }
    }

    private void onWritabilityChanged() {
        writableDeferred = false;
        if (state == State.OPEN) {
            sendBuffer.resume();
            handler().onWritable(this);
        }
    }

    /** Handles Netty's events. Exceptions thrown here reach {@link #exceptionCaught}. */
    private final class Events extends ChannelInboundHandlerAdapter {
        @Override
        public void channelActive(ChannelHandlerContext context) {
            final Runnable action = whenConnected;
            whenConnected = null;
            if (action != null) {
                action.run();
            } else if (transport.isRunning()) {
                open();
            } else {
                transport.defer(NettyConnection.this::open);
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            final ByteBuf bytes = (ByteBuf) message;
            if (guard != null) {
                guard.onBytes();
            }
            try {
                if (state == State.OPEN) {
                    onRead(bytes);
                }
            } finally {
                bytes.release();
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            if (state == State.OPEN) {
                onReadComplete();
            }
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            deferWritable();
        }

        @Override
        @SuppressWarnings("deprecation") // Deprecated for outbound handlers only.
        public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
            if (!(failure instanceof IOException) && !isStreamBroken(failure)) {
                transport.fail(failure);
            }
            closeFor(failure);
        }
    }
}
