package io.tidemark.client.internal.agent;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.BrokerDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.text.LogText;
import io.tidemark.transport.AuthenticationFailure;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.transport.local.ClientEnd;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.OldPeerException;
import io.tidemark.wire.Role;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import io.tidemark.wire.sbe.HelloReplyEncoder;
import java.util.List;
import java.util.function.Consumer;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection to one lane of a broker, with its requests in flight. Client thread only.
 *
 * <p>It connects on demand (IDLE to CONNECTING) and becomes READY after a successful HelloReply from the right cluster.
 * A close, rejection or malformed reply fails all requests and returns it to IDLE, where it backs off. After a
 * rejection, the next attempt starts with another address of the host name.
 */
public final class BrokerConnection implements ConnectionHandler {
    /** A reply that is this late makes the client check whether another broker has taken over. */
    static final long OVERDUE_NS = 250_000_000L;

    private static final Logger LOG = LoggerFactory.getLogger(BrokerConnection.class);
    private static final long PAUSE_MIN_NS = 20_000_000L;
    private static final long PAUSE_MAX_NS = 1_000_000_000L;
    private static final int CORRELATION_ID_INDEX = 8;

    // Constants, because the first use of a literal allocates.
    static final String NO_MEMORY = "the client ran out of memory";
    private static final String RETRY = "a retry";

    private enum State {
        IDLE,
        CONNECTING,
        READY
    }

    /** What the last successful handshake has told of the broker. */
    private record Peer(int id, long incarnation, int version, int batchBytesMax, boolean isEmbedded) {}

    private final HostPort address;
    private final int lane;
    private final Transport transport;
    private final long connectTimeoutNs;
    private final ClusterBinding cluster;
    private final BatchLimit batchLimit;
    private final MessageReader reader = new MessageReader();
    private final AwaitedReplies waiting = new AwaitedReplies();
    private final Consumer<ReplyHandler> onMoved;
    private final FailureLog failures = new FailureLog();
    private State state = State.IDLE;
    private @Nullable Connection connection;
    private long nextCorrelationId = 1;
    private long pauseNs = PAUSE_MIN_NS;
    private long nowNs;
    private long retryAtNs;
    private int lateReads;

    /** Rejected handshakes and logins since the last success or the last lasting rejection. */
    private int rejections;

    private int lastingRejections;
    private @Nullable MetadataSnapshot routeCheckedIn;
    private Peer peer = new Peer(-1, 0, 0, 0, false);
    private boolean hasOtherAddress;
    private boolean dirty;
    private String lastFailure = "no reply to the connection attempt or the handshake yet";
    private @Nullable TidemarkException rejection;

    /** {@code connectTimeoutNs} covers both connecting and the handshake. */
    BrokerConnection(
            HostPort address,
            int lane,
            Transport transport,
            long connectTimeoutNs,
            ClusterBinding cluster,
            BatchLimit batchLimit) {
        this.batchLimit = batchLimit;
        this.cluster = cluster;
        this.address = address;
        this.lane = lane;
        this.transport = transport;
        this.connectTimeoutNs = connectTimeoutNs;
        final String moved = "no reply, and another broker has taken over: broker=" + address;
        this.onMoved = handler -> notifyLost(handler, moved);
    }

    public HostPort address() {
        return address;
    }

    public String lastFailure() {
        return lastFailure;
    }

    /** Returns whether requests can be sent. Starts connecting if idle and the backoff has elapsed. */
    public boolean readyOrConnect(long now) {
        nowNs = now;
        if (state == State.IDLE && (!hasFailed() || Deadlines.passed(now, retryAtNs))) {
            failRequests();
            connection = transport.connect(address.host(), address.port(), connectTimeoutNs, this);
            state = State.CONNECTING;
            rejection = null;
            retryAtNs = Deadlines.after(now, connectTimeoutNs);
        }
        return state == State.READY;
    }

    /** Returns whether the connection is ready and its send buffer is below the high-water mark. */
    public boolean isWritable() {
        return state == State.READY && connection != null && connection.isWritable();
    }

    /** Returns the connection if it is writable and leads to a broker in this process, and otherwise null. */
    public @Nullable ClientEnd localEnd() {
        return isWritable() && connection instanceof ClientEnd end ? end : null;
    }

    /** Returns the correlation id of the latest request. */
    public long lastCorrelationId() {
        return nextCorrelationId - 1;
    }

    public boolean isReady() {
        return state == State.READY;
    }

    /** Returns whether an attempt to connect has more than half of its time left, or another address is next. */
    boolean mayBeReadySoon(long now) {
        return state == State.CONNECTING
                ? Deadlines.left(now, retryAtNs) > connectTimeoutNs / 2
                : hasOtherAddress && !Deadlines.passed(now, Deadlines.after(retryAtNs, OVERDUE_NS));
    }

    /**
     * Returns the failure during the backoff that follows a lasting rejection, and null at other times. A rejection
     * lasts if the authentication has failed, or the broker is too old.
     */
    @Nullable
    TidemarkException rejection(long now) {
        return Deadlines.passed(now, retryAtNs) ? null : rejection;
    }

    /** Returns whether such a rejection has come again after its backoff. */
    boolean wasRejectedAgain() {
        return lastingRejections > 1;
    }

    /** Whether the last attempt to connect, or the last connection, failed. */
    public boolean hasFailed() {
        // Each failure doubles the pause, and only a handshake resets it.
        return pauseNs > PAUSE_MIN_NS;
    }

    int peerId() {
        return peer.id;
    }

    /** Returns the peer's schema version, which is known after the handshake. */
    int peerVersion() {
        return peer.version;
    }

    /** Returns the size above which this broker is certain to reject a batch. Known after the handshake. */
    public int batchBytesMax() {
        return peer.batchBytesMax;
    }

    /** Returns the peer's broker id if a handshake has found it in this process, and otherwise -1. */
    int embeddedBroker() {
        return peer.isEmbedded ? peer.id : -1;
    }

    int lane() {
        return lane;
    }

    public int requestsInFlight() {
        return waiting.size();
    }

    /** Whether a read that needs no waiting is unanswered after its reservation has expired. */
    public boolean hasLateReads() {
        return lateReads > 0;
    }

    public void addLateReads(int count) {
        lateReads += count;
    }

    /** Returns the decoders for the replies of this connection. */
    MessageReader reader() {
        return reader;
    }

    public long nextCorrelationId() {
        return nextCorrelationId++;
    }

    /** Copies and sends a request. */
    public void request(long correlationId, MessageWriter header, long deadlineNs, ReplyHandler handler) {
        request(correlationId, header, header.buffer(), 0, deadlineNs, handler);
    }

    /** Copies and sends a request with a payload that starts at index 0. Without memory, the request is lost. */
    public void request(
            long correlationId,
            MessageWriter header,
            DirectBuffer payload,
            int payloadLength,
            long deadlineNs,
            ReplyHandler handler) {
        try {
            if (payloadLength == 0) {
                open().send(header.buffer(), 0, header.length());
            } else {
                open().send(header.buffer(), 0, header.length(), payload, 0, payloadLength);
            }
            sent(correlationId, deadlineNs, handler);
        } catch (OutOfMemoryError e) {
            waiting.remove(correlationId);
            notifyLost(handler, NO_MEMORY);
            // Part of the frame may have been written.
            drop(NO_MEMORY);
            failures.log("a request", e, nowNs);
        }
    }

    private Connection open() {
        final Connection current = connection;
        if (state != State.READY || current == null) {
            throw new IllegalStateException("connection is not ready: address=" + address + ", state=" + state);
        }
        return current;
    }

    private void sent(long correlationId, long deadlineNs, ReplyHandler handler) {
        dirty = true;
        waiting.add(correlationId, handler, nowNs, deadlineNs);
    }

    void flush() {
        if (dirty && connection != null) {
            connection.flush();
            dirty = false;
        }
    }

    /**
     * Drops the connection if a request or the handshake has timed out. Later replies are unlikely to arrive either,
     * and a new connection may succeed.
     */
    void checkDeadlines(long now) {
        nowNs = now;
        if (state == State.IDLE) {
            failRequests();
        }
        if (state == State.CONNECTING && Deadlines.passed(now, retryAtNs)) {
            reject("handshake timed out");
        } else if (waiting.hasTimedOut(now)) {
            reject("no reply in time");
        }
    }

    /** Returns the time until a check can find a request overdue or timed out; 0 while it connects. */
    long quietNs(long now) {
        return state == State.CONNECTING ? 0 : waiting.quietNs(now);
    }

    /** Whether a request that needs no waiting was overdue at the last check, and no reply has arrived since. */
    boolean isSilent() {
        return waiting.isSilent();
    }

    /**
     * Fails the overdue requests that now belong to another broker, and returns whether any was overdue. The connection
     * stays open, because its other requests may still succeed.
     */
    boolean checkOverdue(MetadataSnapshot view, long now) {
        return waiting.checkOverdue(address, view, now, onMoved);
    }

    /**
     * Drops a silent connection to a broker that has registered again since the handshake. If its host vanished,
     * nothing else closes the connection, and its name may have a new address.
     */
    void dropIfReplaced(MetadataSnapshot view) {
        for (BrokerDescription broker : view.cluster().brokers()) {
            if (broker.id() == peer.id && broker.incarnation() > peer.incarnation) {
                drop("no reply, and the broker has a new incarnation");
                return;
            }
        }
    }

    /** Closes the connection and fails its requests. */
    void drop(String reason) {
        final Connection current = connection;
        try {
            lost(reason);
        } finally {
            if (current != null) {
                current.close();
            }
        }
    }

    /**
     * Drops a connection that has reached another broker than the one that advertises its address. That happens if the
     * name still has an old address, which the other broker has now. Nothing else would close the connection.
     */
    void dropIfMisrouted(MetadataSnapshot view) {
        if (state != State.READY || view == routeCheckedIn) {
            return;
        }
        routeCheckedIn = view;
        // Metadata that lacks the peer's incarnation is too old to tell, and this connection may be needed to renew it.
        if (view.addresses().contains(address)
                && view.isElsewhere(peer.id, address)
                && view.cluster().brokers().stream()
                        .anyMatch(broker -> broker.id() == peer.id && broker.incarnation() == peer.incarnation)) {
            reject("the address leads to another broker: brokerId=" + peer.id + "; check DNS and advertised.host");
            // Each handshake succeeds, and so resets the usual backoff.
            retryAtNs = Deadlines.after(nowNs, OVERDUE_NS);
        }
    }

    /** Drops a connection whose peer is of no use. */
    private void reject(String reason) {
        final int addresses = connection == null ? 1 : connection.skipAddress();
        drop(reason);
        rejections = Math.min(addresses, rejections + 1);
        hasOtherAddress = rejections < addresses;
        if (hasOtherAddress) {
            retryAtNs = Deadlines.after(nowNs, PAUSE_MIN_NS);
        }
    }

    /** The failure counts only once every address of the name has had its turn. */
    private void rejectLastingly(TidemarkException failure) {
        reject(String.valueOf(failure.getMessage()));
        if (!hasOtherAddress) {
            rejections = 0;
            lastingRejections = Math.min(2, lastingRejections + 1);
            retryAtNs = Deadlines.after(nowNs, PAUSE_MAX_NS);
            rejection = failure;
        }
    }

    private void lost(String reason) {
        if (state == State.READY) {
            cluster.onConnectionLost();
        }
        connection = null;
        state = State.IDLE;
        waiting.endSilence();
        dirty = false;
        lastFailure = reason;
        hasOtherAddress = false;
        retryAtNs = Deadlines.after(nowNs, pauseNs);
        pauseNs = Math.min(PAUSE_MAX_NS, 2 * pauseNs);
        failRequests();
    }

    /** Fails the requests of a lost connection. If this runs out of memory, the next check repeats it. */
    private void failRequests() {
        if (waiting.size() == 0) {
            return;
        }
        final String text = lastFailure + ": broker=" + address;
        final List<ReplyHandler> orphans = waiting.removeAll();
        for (int i = 0; i < orphans.size(); i++) {
            notifyLost(orphans.get(i), text);
        }
    }

    private void notifyLost(ReplyHandler handler, String reason) {
        try {
            handler.onLost(reason);
        } catch (OutOfMemoryError e) {
            // A handler schedules its retry before it allocates.
            failures.log(RETRY, e, nowNs);
        }
    }

    @Override
    public void onOpen(Connection opened) {
        if (opened != connection) {
            return;
        }
        final MessageWriter writer = new MessageWriter();
        writer.hello()
                .protocolVersion(FrameDescriptor.PROTOCOL_VERSION)
                .role((short) Role.CLIENT.code())
                .lane(lane)
                .brokerId(-1)
                .incarnation(-1)
                .controllerEpoch(-1)
                .clusterId(cluster.clusterId());
        opened.send(writer.buffer(), 0, writer.length());
        opened.flush();
    }

    @Override
    public void onFrame(Connection from, Frame frame) {
        if (from != connection) {
            return;
        }
        if (state == State.CONNECTING) {
            onHandshake(frame);
            return;
        }
        if (frame.headerLength() < CORRELATION_ID_INDEX + Long.BYTES) {
            throw new WireFormatException("reply without correlation id: templateId=" + frame.templateId()
                    + ", field=correlationId, headerLength=" + frame.headerLength());
        }
        waiting.endSilence();
        final ReplyHandler handler = waiting.remove(
                frame.buffer().getLong(frame.headerIndex() + CORRELATION_ID_INDEX, FrameDescriptor.BYTE_ORDER));
        if (handler == null) {
            return;
        }
        try {
            handler.onReply(frame);
        } catch (WireFormatException e) {
            notifyLost(handler, "malformed reply: " + e.getMessage());
            throw e;
        } catch (RuntimeException | OutOfMemoryError | InternalError e) {
            notifyLost(handler, e instanceof OutOfMemoryError ? NO_MEMORY : "cannot handle the reply: " + e);
            failures.log("a reply", e, nowNs);
        } catch (Error e) {
            notifyLost(handler, "cannot handle the reply");
            throw e;
        }
    }

    private void onHandshake(Frame frame) {
        if (frame.templateId() != HelloReplyEncoder.TEMPLATE_ID) {
            throw new WireFormatException("first reply is not a handshake: message=HelloReply, field=templateId, value="
                    + frame.templateId());
        }
        final HelloReplyDecoder reply = reader.helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        final ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.AUTHENTICATION_FAILED) {
            reply.skipClusterId();
            rejectLastingly(new AuthenticationException("the broker rejected the connection: address=" + address
                    + ", cause=" + LogText.escape(reply.message())));
            return;
        }
        // The broker's own check is not enough: a fenced broker accepts every client.
        final String foreign = cluster.check(address, reply.clusterId());
        if (code != ErrorCode.NONE && (code != ErrorCode.WRONG_CLUSTER || foreign == null)) {
            reject(code + " (" + code.text() + "): " + reply.message());
            return;
        }
        if (foreign != null) {
            reject(foreign);
            return;
        }
        cluster.onPrincipal(reply.message());
        final int bytesMax = Math.min(reply.batchBytesMax(), BatchLimit.HIGHEST_BYTES);
        final boolean isEmbedded = connection != null && connection.isInProcess();
        peer = new Peer(reply.brokerId(), reply.incarnation(), reply.actingVersion(), bytesMax, isEmbedded);
        batchLimit.report(reply.brokerId(), bytesMax);
        state = State.READY;
        rejections = 0;
        lastingRejections = 0;
        routeCheckedIn = null;
        pauseNs = PAUSE_MIN_NS;
    }

    @Override
    public void onReadComplete(Connection read) {
        // Replies are acted on by the duty cycle that follows.
    }

    @Override
    public void onWritable(Connection changed) {
        // The next duty cycle checks isWritable().
    }

    @Override
    public void onClosed(Connection closed, @Nullable Throwable cause) {
        if (closed == connection && cause instanceof AuthenticationFailure) {
            rejectLastingly(new AuthenticationException(String.valueOf(cause.getMessage())));
        } else if (closed == connection && cause instanceof OldPeerException) {
            final String text = "the broker is too old: address=" + address + ", cause=" + cause.getMessage();
            if (!lastFailure.equals(text)) {
                LOG.warn("{}", LogText.escape(text));
            }
            rejectLastingly(new TidemarkException(ErrorCode.UNSUPPORTED_VERSION, text, null));
        } else if (closed == connection) {
            if (cause instanceof WireFormatException && !lastFailure.equals(cause.getMessage())) {
                LOG.warn(
                        "closed a connection after a malformed reply: address={}, cause={}",
                        LogText.escape(address),
                        LogText.escape(cause.getMessage()));
            } else if (cause != null) {
                LOG.debug("a connection failed: address={}", LogText.escape(address), cause);
            }
            lost(cause == null ? "connection closed by the broker" : String.valueOf(cause.getMessage()));
        }
    }
}
