package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.ProbeHandler;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.transport.Connection;
import io.tidemark.transport.Transport;
import io.tidemark.wire.MessageWriter;
import org.jspecify.annotations.Nullable;

/** A probe of one registered process, with at most one connection at a time. */
abstract class PeerLink extends ProbeHandler {
    final BrokerRegistration peer;
    private final Transport transport;
    private @Nullable Connection connection;

    PeerLink(BrokerRegistration peer, Transport transport, Handshakes handshakes, MessageWriter writer) {
        super(handshakes, writer);
        this.peer = peer;
        this.transport = transport;
    }

    /** Returns the connection, which may still be opening. */
    final @Nullable Connection connection() {
        return connection;
    }

    final void connect(long timeoutNs) {
        connection = transport.connect(peer.host(), peer.port(), timeoutNs, this);
    }

    /** Forgets the connection before it closes it, so that {@link #onLost} is not called. */
    final void disconnect() {
        Connection current = connection;
        connection = null;
        if (current != null) {
            current.close();
        }
    }

    final boolean isPeer(int broker, long incarnation) {
        return broker == peer.broker() && incarnation == peer.incarnation();
    }

    @Override
    public final void onClosed(Connection closed, @Nullable Throwable cause) {
        if (closed == connection) {
            connection = null;
            onLost();
        }
    }

    /** The connection broke or could not be made. */
    void onLost() {}
}
