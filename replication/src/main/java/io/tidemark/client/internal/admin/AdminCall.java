package io.tidemark.client.internal.admin;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.agent.BrokerConnections;
import io.tidemark.client.internal.agent.Call;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.transport.Frame;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Sends an admin request to the controller. */
public final class AdminCall extends Call<AdminReply> {
    private final AdminCommand command;
    private final Metadata metadata;
    private final ErrorCode alreadyDone;
    /** Requests sent and not clearly rejected. */
    private final AtomicInteger unresolved = new AtomicInteger();

    /**
     * Creates a call.
     *
     * @param alreadyDone the error that counts as success after a lost reply, because the earlier attempt may have made
     *     the change; {@link ErrorCode#NONE} if there is none
     */
    public AdminCall(String what, AdminCommand command, ErrorCode alreadyDone, Metadata metadata, long deadlineNs) {
        super(what, deadlineNs);
        this.command = command;
        this.alreadyDone = alreadyDone;
        this.metadata = metadata;
    }

    @Override
    protected @Nullable BrokerConnection target(MetadataSnapshot view, BrokerConnections connections, long nowNs) {
        final HostPort address = view.address(view.cluster().controller());
        if (address == null) {
            retry(ErrorCode.NOT_CONTROLLER, "no controller is known");
            metadata.refresh();
            return null;
        }
        final BrokerConnection connection = connections.connection(address);
        if (!connection.isReady()) {
            // The controller may have changed.
            metadata.refresh();
        }
        return connection;
    }

    @Override
    public boolean hasMovedFrom(HostPort address) {
        return metadata.view().isElsewhere(metadata.view().cluster().controller(), address);
    }

    @Override
    protected void encode(MessageWriter writer, long correlationId) {
        command.encode(writer, correlationId);
        unresolved.incrementAndGet();
    }

    @Override
    protected void decode(MessageReader messages, Frame frame) {
        final AdminReply reply =
                AdminReply.decode(messages.adminReply(frame.buffer(), frame.headerIndex(), frame.headerLength()));
        final ErrorCode code = reply.code();
        final String message = reply.message().isEmpty() ? code.text() : reply.message();
        if (isRejection(code)) {
            unresolved.decrementAndGet();
        }
        if (code == ErrorCode.NONE || (code == alreadyDone && outcomeUnknown())) {
            complete(new AdminReply(ErrorCode.NONE, reply.topicId(), reply.results(), reply.message()));
        } else if (code == ErrorCode.UNKNOWN_TOPIC) {
            // The controller's topic list is authoritative.
            fail(new UnknownTopicException(message));
        } else if (code == ErrorCode.AUTHORIZATION_FAILED) {
            fail(new AuthorizationException(message));
        } else if (code.retriable() && code != ErrorCode.TOO_FEW_BROKERS) {
            // The controller has already waited for missing brokers.
            metadata.refresh();
            retry(code, code + ": " + message);
        } else {
            fail(new TidemarkException(code, message, null));
        }
    }

    /** Whether any attempt so far may have changed the cluster. Thread-safe. */
    boolean mayHaveTakenEffect() {
        return unresolved.get() > 0;
    }

    /** NOT_CONTROLLER is absent: a controller that resigns also sends it for writes in flight. */
    private static boolean isRejection(ErrorCode code) {
        return switch (code) {
            case UNKNOWN_TOPIC,
                    TOPIC_EXISTS,
                    INVALID_REQUEST,
                    TOO_FEW_BROKERS,
                    NO_CHANGE,
                    BACK_PRESSURE,
                    UNSUPPORTED_VERSION,
                    AUTHORIZATION_FAILED,
                    WRONG_CLUSTER -> true;
            default -> false;
        };
    }
}
