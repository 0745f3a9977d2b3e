package io.tidemark.transport;

import io.tidemark.wire.WireFormatException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link InboundLimits} to one accepted connection. Transport thread only.
 *
 * <p>Time advances only in {@link #check}, so a pause of this process does not count against the peer.
 */
final class InboundGuard {
    /** How long a peer may send nothing while it holds memory that others wait for. */
    private static final long CONTENDED_SILENCE_NS = TimeUnit.SECONDS.toNanos(3);

    private final InboundGuards owner;
    private final InboundLimits limits;
    private final NettyConnection connection;

    /** Null before the handshake. */
    private @Nullable MemoryAccount account;

    /** Null unless the connection counts as a client. */
    private @Nullable String clientAddress;

    private boolean hasReadSocket;
    private boolean hasReadRequest;
    private long requestNs;
    private long silentNs;
    private long replyNs;
    private long idleNs;
    private long writesSeen;

    InboundGuard(InboundGuards owner, InboundLimits limits, NettyConnection connection) {
        this.owner = owner;
        this.limits = limits;
        this.connection = connection;
    }

    boolean admit(boolean isBroker, Runnable onMemoryGranted) {
        if (!isBroker) {
            final String peer = connection.remoteAddress();
            final String address = peer.substring(0, Math.max(0, peer.lastIndexOf(':')));
            if (!limits.clients().tryAcquire(address)) {
                report(ConnectionProblem.TOO_MANY_CLIENTS, ", " + limits.clients());
                return false;
            }
            clientAddress = address;
        } else {
            connection.memory().leave();
        }
        account = new MemoryAccount(isBroker ? limits.brokerMemory() : limits.clientMemory(), onMemoryGranted);
        owner.onAdmitted(this);
        return true;
    }

    int readBytesMax() {
        return account == null ? MemoryAccount.SMALL_FRAME_BYTES : account.readBytesMax();
    }

    boolean isWaitingForMemory() {
        return account != null && account.isWaiting();
    }

    /** Precedes every read, also those of a TLS handshake. */
    void onSocketRead() {
        if (!hasReadSocket) {
            hasReadSocket = true;
            owner.onHandshakeStarted(this);
        }
    }

    void onBytes() {
        if (!hasReadRequest) {
            hasReadRequest = true;
            owner.onHandshakeStarted(this);
        }
        silentNs = 0;
        idleNs = 0;
    }

    void onFrame() {
        requestNs = 0;
        if (account != null) {
            account.releaseReservation();
        }
    }

    RequestMemory.@Nullable Reservation takeReservation() {
        return account == null ? null : account.takeReservation();
    }

    void updateMemory(FrameAssembler assembler) {
        if (account != null) {
            account.update(assembler);
        }
    }

    /** Closes the connection if a deadline has passed. The interval in which a wait began is not counted. */
    void check(long intervalNs) {
        final InboundLimits.Timeouts timeouts = limits.timeouts();
        final MemoryAccount memory = account;
        if (memory == null) {
            checkHandshake(intervalNs, timeouts);
            return;
        }
        connection.updateMemory();
        advance(intervalNs);
        if (replyNs - intervalNs >= timeouts.transferNs()) {
            close(ConnectionProblem.REPLY_TIMEOUT);
        } else if (requestNs - intervalNs >= timeouts.transferNs()
                || (silentNs - intervalNs >= CONTENDED_SILENCE_NS && memory.delaysOthers())) {
            close(memory.isWaiting() ? ConnectionProblem.MEMORY_TIMEOUT : ConnectionProblem.REQUEST_TIMEOUT);
        } else if (clientAddress != null && idleNs - intervalNs >= timeouts.idleNs()) {
            connection.close();
        }
    }

    /** A peer may be quiet before its first byte, and between the TLS handshake and its first request. */
    private void checkHandshake(long intervalNs, InboundLimits.Timeouts timeouts) {
        if (hasReadRequest || (hasReadSocket && !connection.isOpen())) {
            if (requestNs >= timeouts.handshakeNs()) {
                close(ConnectionProblem.HANDSHAKE_TIMEOUT);
            }
            requestNs += intervalNs;
        } else {
            if (idleNs >= timeouts.idleNs()) {
                connection.close();
            }
            idleNs += intervalNs;
        }
    }

    private void advance(long intervalNs) {
        final long writes = connection.sendBuffer().completedWrites();
        if (writes != writesSeen) {
            writesSeen = writes;
            replyNs = 0;
            idleNs = 0;
        }
        final boolean writing = connection.sendBuffer().hasWritesInFlight();
        final boolean receiving = connection.isReceivingFrame();
        replyNs = writing ? replyNs + intervalNs : 0;
        requestNs = receiving ? requestNs + intervalNs : 0;
        silentNs = receiving && !isWaitingForMemory() ? silentNs + intervalNs : 0;
        idleNs = writing || receiving || connection.isWaitingForHandler() ? 0 : idleNs + intervalNs;
    }

    void evict() {
        if (connection.isOpen()) {
            report(ConnectionProblem.MEMORY_EXCEEDED, ", " + limits.replyMemory());
        }
        connection.closeAndFree();
    }

    void close(ConnectionProblem problem) {
        report(problem, "");
        connection.close();
    }

    void onClosed(@Nullable Throwable cause) {
        owner.remove(this);
        if (clientAddress != null) {
            limits.clients().release(clientAddress);
        }
        if (account != null) {
            account.close();
        }
        if (cause instanceof OutOfMemoryError) {
            report(ConnectionProblem.OUT_OF_MEMORY, ", cause=" + cause);
        } else if (cause instanceof WireFormatException) {
            report(
                    account == null ? ConnectionProblem.WRONG_PROTOCOL : ConnectionProblem.MALFORMED_REQUEST,
                    ", cause=" + cause.getMessage());
        }
    }

    void report(ConnectionProblem problem, String details) {
        limits.problems().onProblem(problem, "peer=" + connection.remoteAddress() + details);
    }
}
