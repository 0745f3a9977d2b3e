package io.tidemark.pipeline.connection;

import io.tidemark.fetch.FetchSession;
import io.tidemark.fetch.Pausable;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.security.Principal;
import io.tidemark.security.internal.Caller;
import io.tidemark.security.internal.ScramServer;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.ReplyMemory;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.Role;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An accepted connection, with the peer's identity and flow control. Owned by the lane.
 *
 * <p>Reading pauses when the connection is not writable or its pending requests reach the limit. It resumes once the
 * connection is writable and they have fallen to half the limit. It also pauses while a producer is too far ahead of
 * a follower.
 *
 * <p>A few bytes of requests can ask for many megabytes. A socket's turn therefore ends once its replies have {@link
 * #TURN_BYTES} of records, and the transport delivers its further requests after those of the other connections.
 */
public final class InboundConnection implements ConnectionHandler, ServiceClient, Pausable {
    private static final Logger LOG = LoggerFactory.getLogger(InboundConnection.class);

    /** The estimate for a parked read or a produce request that waits for replication. */
    private static final int PENDING_BYTES = 128;

    private static final int TURN_BYTES = 256 * 1024;

    /** The lane that serves the connection. */
    public interface Owner {
        void onAccepted(InboundConnection connection);

        /** The frame is valid only during the call. */
        void onFrame(InboundConnection connection, Frame frame);

        /** Called when the connection has delivered all the frames that it had ready. */
        void onBatchEnd();

        void onWritable(InboundConnection connection);

        /** Schedules a call of {@link InboundConnection#flush} at the end of the batch. */
        void flushLater(InboundConnection connection);

        void onClosed(InboundConnection connection);
    }

    /** Checks the requests of a client that is subject to the authorizer, and replies to those that it denies. */
    public interface Authorization {
        Caller caller();

        /** Returns false if the request was denied and has its reply. */
        boolean admit(Frame frame);

        /** Checks a read again before it is served. Returns false if it was denied and has its reply. */
        boolean admitConsume(long correlationId, String topic);
    }

    private final Owner lane;
    private final Connection connection;
    private final ReplyMemory.Account memory;
    private final ForwardedRequests forwarded;
    private final int pendingMax;
    private Principal principal = Principal.ANONYMOUS;
    private @Nullable ScramServer login;
    private @Nullable Role role;
    private int broker = -1;
    private long incarnation = -1;
    private @Nullable FetchSession session;
    private @Nullable Authorization authorization;
    private int requests;
    private int reads;
    private int pauses;
    private long turnBytes;
    private boolean reading = true;
    private boolean flushQueued;
    private boolean closed;

    public InboundConnection(Owner lane, Connection connection, int pendingMax, ForwardedRequests.Quota quota) {
        this.lane = lane;
        this.connection = connection;
        this.memory = connection.memory();
        this.forwarded = new ForwardedRequests(this, memory, quota);
        this.pendingMax = pendingMax;
    }

    public ForwardedRequests forwarded() {
        return forwarded;
    }

    @Override
    public Connection connection() {
        return connection;
    }

    /** Returns the user who logged in, else the certificate's subject, else anonymous. Final after the Hello. */
    public Principal principal() {
        return principal;
    }

    public InboundConnection authenticatedAs(Principal value) {
        principal = value;
        login = null;
        return this;
    }

    /** Returns the login that has started, until the Hello. */
    public @Nullable ScramServer login() {
        return login;
    }

    public void login(ScramServer value) {
        login = value;
    }

    /** Returns null before the handshake. */
    public @Nullable Role role() {
        return role;
    }

    /** Returns the peer's broker id, or -1 for a client. */
    public int broker() {
        return broker;
    }

    /** Returns the peer's incarnation, or -1 for a client. */
    public long incarnation() {
        return incarnation;
    }

    /** Returns null unless the peer is a follower. */
    public @Nullable FetchSession session() {
        return session;
    }

    public void onHandshake(Role newRole, int newBroker, long newIncarnation, @Nullable FetchSession newSession) {
        role = newRole;
        broker = newBroker;
        incarnation = newIncarnation;
        session = newSession;
    }

    public void restrict(Authorization checks) {
        authorization = checks;
    }

    @Override
    public @Nullable Caller caller() {
        return authorization == null ? null : authorization.caller();
    }

    /** Returns false if the request was denied and has its reply. */
    public boolean authorize(Frame frame) {
        return authorization == null || authorization.admit(frame);
    }

    @Override
    public boolean readmitConsume(long correlationId, String topic) {
        return authorization == null || authorization.admitConsume(correlationId, topic);
    }

    public boolean isClosed() {
        return closed;
    }

    @Override
    public boolean isOverfull() {
        return pending() >= 2 * pendingMax;
    }

    /** Returns the number that the limit of pending requests applies to. */
    public int pending() {
        return requests + reads / LaneLimits.READS_PER_REQUEST;
    }

    @Override
    public boolean hasPendingRequests() {
        return requests + reads > 0;
    }

    @Override
    public void send(DirectBuffer header, int index, int length) {
        if (!closed) {
            if (FrameDescriptor.frameLength(length, 0) > FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT) {
                // Replies quote their requests, so the peer controls this size.
                LOG.warn(
                        "Closing a connection because a reply exceeds the frame limit: peer={}, bytes={}",
                        connection.remoteAddress(),
                        length);
                closeAfterReply();
                return;
            }
            connection.send(header, index, length);
            onSent();
        }
    }

    @Override
    public @Nullable String rejectWait() {
        return memory.isOverShare() ? memory.reject() : null;
    }

    @Override
    public void onReadParked() {
        memory.add(PENDING_BYTES);
        reads++;
        pauseIfFull();
    }

    @Override
    public void onParked(long bytes) {
        memory.add(PENDING_BYTES + bytes);
        requests++;
        pauseIfFull();
    }

    private void pauseIfFull() {
        if (pending() >= pendingMax && reading) {
            setReading(false);
        }
    }

    @Override
    public void onReadUnparked() {
        memory.add(-PENDING_BYTES);
        reads--;
        if (!reading) {
            resume();
        }
    }

    @Override
    public void onUnparked(long bytes) {
        memory.add(-PENDING_BYTES - bytes);
        requests--;
        if (!reading) {
            resume();
        }
    }

    @Override
    public void pause() {
        pauses++;
        if (reading) {
            setReading(false);
        }
    }

    @Override
    public void unpause() {
        if (--pauses == 0) {
            resume();
            // The flush wakes an embedded client.
            onSent();
        }
    }

    @Override
    public void onSent() {
        if (!flushQueued) {
            lane.flushLater(this);
            flushQueued = true;
        }
        if (!connection.isWritable()) {
            flushNow();
        }
    }

    @Override
    public void onRecordsSent(int bytes) {
        onSent();
        turnBytes += bytes;
        if (turnBytes >= TURN_BYTES && mayResume() && !connection.isInProcess()) {
            // Until the flush at the end of this batch.
            setReading(false);
        }
    }

    @Override
    public boolean hasRoom() {
        return connection.isWritable() || flushNow();
    }

    public void flush() {
        flushQueued = false;
        turnBytes = 0;
        if (flushNow() && !reading) {
            resume();
        }
    }

    /** Pauses reading, even in the middle of a read, and returns false if the peer is not consuming replies. */
    private boolean flushNow() {
        if (closed) {
            return false;
        }
        connection.flush();
        boolean isWritable = connection.isWritable();
        if (reading && !isWritable) {
            setReading(false);
        }
        return isWritable;
    }

    public void closeAfterReply() {
        if (!closed) {
            connection.flush();
            connection.close();
        }
    }

    @Override
    public void onOpen(Connection opened) {
        lane.onAccepted(this);
    }

    @Override
    public void onFrame(Connection from, Frame frame) {
        lane.onFrame(this, frame);
    }

    @Override
    public void onReadComplete(Connection from) {
        lane.onBatchEnd();
    }

    @Override
    public void onWritable(Connection from) {
        lane.onWritable(this);
        if (!reading) {
            resume();
        }
    }

    @Override
    public void onClosed(Connection from, @Nullable Throwable cause) {
        closed = true;
        forwarded.onClosed();
        lane.onClosed(this);
        if (cause != null && connection.isInProcess()) {
            LOG.warn("Closed an in-process connection after a failed allocation: peer={}", from.remoteAddress(), cause);
        }
    }

    private boolean mayResume() {
        return !closed && pauses == 0 && pending() <= pendingMax / 2 && connection.isWritable();
    }

    private void resume() {
        if (mayResume()) {
            setReading(true);
        }
    }

    private void setReading(boolean on) {
        reading = on;
        connection.setReading(on);
    }
}
