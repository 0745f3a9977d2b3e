package io.tidemark.pipeline.request;

import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.security.Principal;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.security.internal.Scram;
import io.tidemark.security.internal.ScramException;
import io.tidemark.security.internal.ScramServer;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionProblem;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.LoginRequestDecoder;
import org.jspecify.annotations.Nullable;

/**
 * Serves logins and decides whether a connection may proceed to its Hello. Until then the transport limits the
 * connection to small frames and the handshake timeout. Owned by the lane.
 */
final class Authentication {
    private static final String TLS_REQUIRED =
            "the broker requires TLS; set security.protocol=SSL or SASL_SSL, and ssl.truststore.location, or only"
                    + " ssl.cluster.key.file (a command reads them from --command-config FILE)";

    private final BrokerSecurity security;
    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();

    Authentication(BrokerSecurity security) {
        this.security = security;
    }

    /** Replies to one step of a login. A connection gets one attempt. */
    void onLogin(InboundConnection source, Frame frame) {
        LoginRequestDecoder request = reader.loginRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
        try {
            reply(source, request.correlationId(), ErrorCode.NONE, respond(source, request), "");
        } catch (ScramException e) {
            String reason = String.valueOf(e.getMessage());
            ScramServer login = source.login();
            source.connection()
                    .report(
                            ConnectionProblem.LOGIN_FAILED,
                            (login == null ? "" : ", user=" + login.loggableUser()) + ", cause=" + reason);
            reject(source, request.correlationId(), ErrorCode.AUTHENTICATION_FAILED, reason);
        }
    }

    void reject(InboundConnection source, long correlationId, ErrorCode code, String reason) {
        reply(source, correlationId, code, new byte[0], reason);
        source.closeAfterReply();
    }

    private byte[] respond(InboundConnection source, LoginRequestDecoder request) throws ScramException {
        if (source.connection().violatesTlsRequirement()) {
            throw new ScramException(TLS_REQUIRED);
        }
        if (!request.mechanism().equals(Scram.MECHANISM)) {
            throw new ScramException("the only supported mechanism is " + Scram.MECHANISM);
        }
        ScramServer login = source.login();
        if (login == null) {
            login = security.newLogin();
            source.login(login);
        }
        byte[] token = new byte[request.tokenLength()];
        request.getToken(token, 0, token.length);
        return login.respond(token);
    }

    private void reply(InboundConnection source, long correlationId, ErrorCode code, byte[] token, String message) {
        writer.loginReply()
                .correlationId(correlationId)
                .code(code.code())
                .putToken(token, 0, token.length)
                .message(message);
        // Flush now: the next frame may hand the connection to another lane.
        source.connection().send(writer.buffer(), 0, writer.length());
        source.connection().flush();
    }

    /** Sets the principal of a connection that sent its Hello, and returns why it must be rejected, or null. */
    @Nullable
    String identify(InboundConnection source) {
        Connection connection = source.connection();
        if (connection.violatesTlsRequirement()) {
            return TLS_REQUIRED;
        }
        ScramServer login = source.login();
        String subject = connection.peerPrincipal();
        if (login != null) {
            Principal user = login.principal();
            if (user == null) {
                return "the login is not complete";
            }
            source.authenticatedAs(user);
        } else if (source.principal().isAnonymous() && subject != null && !subject.isEmpty()) {
            source.authenticatedAs(new Principal(subject));
        }
        if (!source.principal().isAnonymous() || connection.isInProcess() || security.admitsAnonymous()) {
            return null;
        }
        connection.report(ConnectionProblem.NOT_AUTHENTICATED, "");
        return security.config().credentialsFile().isPresent()
                ? "the broker requires a login; set sasl.username and sasl.password.file"
                : "the broker requires a client certificate; set ssl.cluster.key.file or ssl.keystore.location";
    }
}
