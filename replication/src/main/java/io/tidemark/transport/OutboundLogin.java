package io.tidemark.transport;

import io.tidemark.security.internal.Scram;
import io.tidemark.security.internal.ScramClient;
import io.tidemark.security.internal.ScramException;
import io.tidemark.security.internal.ScramLogin;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.LoginReplyDecoder;
import org.jspecify.annotations.Nullable;

/**
 * Runs the login of one outbound connection, and then passes its events on. If the login fails, the handler sees only
 * the close, never a frame or a refused connection, so it cannot conclude that the peer has died.
 */
final class OutboundLogin implements ConnectionHandler {

    private enum State {
        AWAITING_CHALLENGE,
        AWAITING_SIGNATURE,
        LOGGED_IN,
        CLOSED
    }

    private final String user;
    private final ScramClient exchange;
    private final ConnectionHandler handler;
    private final ConnectionProblem.Listener problems;
    private final long startNs;
    private final long timeoutNs;
    private State state = State.AWAITING_CHALLENGE;
    private @Nullable Connection opened;
    private @Nullable TransportException failure;

    OutboundLogin(
            ScramLogin login,
            ConnectionHandler handler,
            ConnectionProblem.Listener problems,
            long startNs,
            long timeoutNs) {
        this.user = login.user();
        this.exchange = new ScramClient(login);
        this.handler = handler;
        this.problems = problems;
        this.startNs = startNs;
        this.timeoutNs = timeoutNs;
    }

    /** Applies the timeout, and returns whether the login has ended. */
    boolean tick(long nowNs) {
        if (isPending() && opened != null && nowNs - startNs >= timeoutNs) {
            fail(opened, new TransportException("the login timed out: address=" + opened.remoteAddress(), null));
        }
        return !isPending();
    }

    private boolean isPending() {
        return state == State.AWAITING_CHALLENGE || state == State.AWAITING_SIGNATURE;
    }

    @Override
    public void onOpen(Connection connection) {
        opened = connection;
        send(connection, exchange.firstMessage());
    }

    @Override
    public void onFrame(Connection connection, Frame frame) {
        if (state == State.LOGGED_IN) {
            handler.onFrame(connection, frame);
        } else if (isPending()) {
            try {
                onReply(
                        connection,
                        new MessageReader().loginReply(frame.buffer(), frame.headerIndex(), frame.headerLength()));
            } catch (ScramException e) {
                reject(connection, String.valueOf(e.getMessage()));
            }
        }
    }

    private void onReply(Connection connection, LoginReplyDecoder reply) throws ScramException {
        final byte[] token = new byte[reply.tokenLength()];
        reply.getToken(token, 0, token.length);
        if (reply.code() != ErrorCode.NONE.code()) {
            reject(connection, LogText.escape(reply.message()));
        } else if (state == State.AWAITING_CHALLENGE) {
            state = State.AWAITING_SIGNATURE;
            send(connection, exchange.finalMessage(token));
        } else {
            exchange.verify(token);
            state = State.LOGGED_IN;
            handler.onOpen(connection);
        }
    }

    private static void send(Connection connection, byte[] token) {
        final MessageWriter writer = new MessageWriter();
        writer.loginRequest().correlationId(0).mechanism(Scram.MECHANISM).putToken(token, 0, token.length);
        connection.send(writer.buffer(), 0, writer.length());
        connection.flush();
    }

    private void reject(Connection connection, String reason) {
        final String details = "address=" + connection.remoteAddress() + ", user=" + user + ", cause=" + reason;
        problems.onProblem(ConnectionProblem.OUTBOUND_LOGIN_FAILED, details);
        fail(connection, new AuthenticationFailure("the login failed: " + details));
    }

    private void fail(Connection connection, TransportException cause) {
        state = State.CLOSED;
        failure = cause;
        connection.skipAddress();
        connection.close();
    }

    @Override
    public void onReadComplete(Connection connection) {
        if (state == State.LOGGED_IN) {
            handler.onReadComplete(connection);
        }
    }

    @Override
    public void onWritable(Connection connection) {
        if (state == State.LOGGED_IN) {
            handler.onWritable(connection);
        }
    }

    @Override
    public void onClosed(Connection connection, @Nullable Throwable cause) {
        state = State.CLOSED;
        handler.onClosed(connection, failure == null ? cause : failure);
    }
}
