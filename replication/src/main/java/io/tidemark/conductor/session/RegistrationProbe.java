package io.tidemark.conductor.session;

import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.ProbeHandler;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.transport.Connection;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.OldPeerException;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks whether a registered incarnation is still serving at its address. A paused process accepts the connection and
 * does not reply, so the result then stays open until the caller completes it.
 */
public final class RegistrationProbe extends ProbeHandler {
    private static final long CONNECT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(1);

    private final BrokerRegistration target;
    private final CompletableFuture<Boolean> isServing = new CompletableFuture<>();

    private RegistrationProbe(Handshakes handshakes, BrokerRegistration target) {
        super(handshakes, new MessageWriter());
        this.target = target;
    }

    /** Starts a probe. Completing the result, on the transport's thread, closes the connection. */
    public static CompletableFuture<Boolean> start(
            Transport transport, Handshakes handshakes, BrokerRegistration target) {
        RegistrationProbe probe = new RegistrationProbe(handshakes, target);
        Connection connection = transport.connect(target.host(), target.port(), CONNECT_TIMEOUT_NS, probe);
        var unused = probe.isServing.thenRun(connection::close);
        return probe.isServing;
    }

    @Override
    public void onFrame(Connection connection, Frame frame) {
        // A reply names its sender even if it rejects the Hello.
        HelloReplyDecoder reply =
                new MessageReader().helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        isServing.complete(reply.brokerId() == target.broker() && reply.incarnation() == target.incarnation());
    }

    @Override
    public void onClosed(Connection connection, @Nullable Throwable cause) {
        // The reply of a release before 0.9 cannot be read, so it may come from the target.
        isServing.complete(cause instanceof OldPeerException);
    }
}
