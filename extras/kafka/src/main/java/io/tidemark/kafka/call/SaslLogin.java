package io.tidemark.kafka.call;

import io.tidemark.kafka.message.Api;
import io.tidemark.kafka.message.EncodedReply;
import io.tidemark.security.Principal;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.security.internal.PlainLogin;
import io.tidemark.security.internal.ScramException;
import io.tidemark.security.internal.ScramHash;
import io.tidemark.security.internal.ScramServer;
import io.tidemark.security.internal.ScramUsers;
import io.tidemark.transport.ConnectionProblem;
import io.tidemark.transport.RawConnection;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Establishes a connection's principal: the SASL user, else the certificate's subject, else anonymous if allowed. */
public final class SaslLogin {
    private final BrokerSecurity security;
    private final RawConnection socket;
    private final ConnectionControl connection;
    private @Nullable Principal principal;
    private @Nullable ScramServer exchange;
    private boolean expectsPlainToken;
    private boolean hasBareTokens;
    private boolean isFinal;
    private boolean isAdmitted;

    public SaslLogin(BrokerSecurity security, RawConnection socket, ConnectionControl connection) {
        this.security = security;
        this.socket = socket;
        this.connection = connection;
    }

    public void onOpen() {
        String subject = socket.peerPrincipal();
        if (socket.violatesTlsRequirement()) {
            connection.close();
        } else if (subject != null && !subject.isEmpty()) {
            admit(new Principal(subject));
        } else if (security.admitsAnonymous()) {
            admit(Principal.ANONYMOUS);
        }
    }

    /** Until this, the transport allows only small requests and applies the handshake timeout. */
    private void admit(Principal identified) {
        isAdmitted = isAdmitted || socket.admit(false);
        if (isAdmitted) {
            principal = identified;
        } else {
            connection.close();
        }
    }

    /** Returns whether the request may be served. The first one that needs a principal rules out a later login. */
    public boolean permits(Api api) {
        if (api == Api.API_VERSIONS || api == Api.SASL_HANDSHAKE || api == Api.SASL_AUTHENTICATE) {
            return true;
        }
        isFinal = true;
        return principal != null;
    }

    public Principal principal() {
        return Objects.requireNonNull(principal, "the connection is not authenticated");
    }

    public void handshake(SaslHandshakeRequestData request, KafkaCall call) {
        SaslHandshakeResponseData reply = new SaslHandshakeResponseData().setMechanisms(offeredMechanisms());
        if (isFinal || expectsToken()) {
            reply.setErrorCode(Errors.ILLEGAL_SASL_STATE.code());
            fail(", cause=a connection can log in only once, before its other requests");
        } else {
            try {
                begin(request.mechanism());
                hasBareTokens = call.version() == 0;
            } catch (ScramException e) {
                reply.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
                fail(", cause=" + e.getMessage());
            }
        }
        call.reply(reply);
    }

    /** PLAIN is rejected in the handshake, so that a client without TLS never sends its password. */
    private List<String> offeredMechanisms() {
        if (security.config().credentialsFile().isEmpty()) {
            return List.of();
        }
        return security.config().enabledMechanisms().stream()
                .filter(name -> socket.isEncrypted() || !name.equals(PlainLogin.MECHANISM))
                .toList();
    }

    private void begin(String mechanism) throws ScramException {
        ScramUsers users = security.users();
        if (!offeredMechanisms().contains(mechanism)) {
            throw new ScramException(
                    security.config().enabledMechanisms().contains(mechanism)
                            ? "PLAIN needs TLS; give the client security.protocol=SASL_SSL, or a SCRAM mechanism"
                            : "the client's sasl.mechanism is not one of " + offeredMechanisms());
        }
        principal = null;
        expectsPlainToken = mechanism.equals(PlainLogin.MECHANISM);
        for (ScramHash hash : ScramHash.values()) {
            if (mechanism.equals(hash.mechanism())) {
                exchange = new ScramServer(users, hash);
            }
        }
    }

    private boolean expectsToken() {
        return expectsPlainToken || exchange != null;
    }

    public void authenticate(SaslAuthenticateRequestData request, KafkaCall call) {
        if (expectsToken()) {
            onToken(request.authBytes(), call);
        } else {
            reject(call, Errors.ILLEGAL_SASL_STATE, "", new ScramException("no login is in progress"));
        }
    }

    /** After version 0 of the handshake, tokens have no request or reply header. */
    public boolean expectsBareToken() {
        return hasBareTokens && expectsToken();
    }

    public void onBareToken(byte[] token, KafkaCall call) {
        onToken(token, call);
    }

    private void onToken(byte[] token, KafkaCall call) {
        if (exchange == null) {
            onPlainToken(token, call);
        } else {
            onScramToken(exchange, token, call);
        }
    }

    private void onScramToken(ScramServer server, byte[] token, KafkaCall call) {
        try {
            byte[] reply = server.respond(token);
            Principal user = server.principal();
            if (user != null) {
                exchange = null;
                isFinal = true;
                admit(user);
            }
            reply(call, reply);
        } catch (ScramException e) {
            String user = ", user=" + server.loggableUser();
            if (server.lacksKeys()) {
                // A problem of its own, so that other failed logins do not suppress its log line.
                socket.report(ConnectionProblem.NO_SHA_512_KEYS, user);
            }
            reject(call, Errors.SASL_AUTHENTICATION_FAILED, user, e);
        }
    }

    /** The connection's next request waits until the call is complete, so it has one check at most. */
    private void onPlainToken(byte[] token, KafkaCall call) {
        expectsPlainToken = false;
        isFinal = true;
        try {
            PlainLogin login = new PlainLogin(security.users(), token);
            socket.checkPassword(
                    login::isCorrect, isCorrect -> connection.run(() -> onChecked(login, isCorrect, call)));
        } catch (ScramException e) {
            reject(call, Errors.SASL_AUTHENTICATION_FAILED, "", e);
        }
    }

    private void onChecked(PlainLogin login, boolean isCorrect, KafkaCall call) {
        if (isCorrect) {
            admit(new Principal(login.user()));
            reply(call, new byte[0]);
        } else {
            reject(
                    call,
                    Errors.SASL_AUTHENTICATION_FAILED,
                    ", user=" + login.loggableUser(),
                    ScramException.wrongPassword());
        }
    }

    private void reply(KafkaCall call, byte[] token) {
        if (hasBareTokens) {
            call.complete(EncodedReply.withoutHeader(token));
        } else {
            call.reply(new SaslAuthenticateResponseData().setErrorMessage(null).setAuthBytes(token));
        }
    }

    /** A bare token has no error reply, so its client sees only the close. */
    private void reject(KafkaCall call, Errors error, String details, ScramException cause) {
        fail(details + ", cause=" + cause.getMessage());
        if (!hasBareTokens || error == Errors.ILLEGAL_SASL_STATE) {
            call.reply(new SaslAuthenticateResponseData()
                    .setErrorCode(error.code())
                    .setErrorMessage("Authentication failed: " + cause.getMessage()));
        }
    }

    private void fail(String details) {
        principal = null;
        socket.report(ConnectionProblem.LOGIN_FAILED, details);
        connection.closeAfterReplies();
    }
}
