package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.security.internal.ScramException;
import io.tidemark.security.internal.ScramHash;
import io.tidemark.security.internal.ScramLogin;
import io.tidemark.security.internal.ScramServer;
import io.tidemark.security.internal.ScramUsers;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A failure detector accepts only a frame or a refused connection as evidence, so a failed login must show neither. */
class LoginTransportTest {
    private static final long TIMEOUT_NS = TimeUnit.HOURS.toNanos(1);
    private static final char[] PASSWORD = "pencil".toCharArray();
    private static final Path FILE = Path.of("users");
    private static final ScramLogin LOGIN = new ScramLogin("app", PASSWORD);
    private static final ScramUsers NO_USERS = new ScramUsers(FILE, ScramUsers.initialText());
    private static final ScramUsers USERS = new ScramUsers(FILE, NO_USERS.textWith("app", PASSWORD));

    private long nowNs;
    private final RecordingHandler client = new RecordingHandler();
    private final List<ConnectionProblem> problems = new ArrayList<>();
    private final Transport transport = LoginTransport.around(
                    NettyTransport.factory(), () -> LOGIN, () -> nowNs, (problem, details) -> problems.add(problem))
            .open("test");

    @AfterEach
    void close() {
        transport.close();
    }

    @Test
    void shouldOpenAfterTheLoginAndOutliveItsTimeout() {
        connect(server(USERS, false));
        await(() -> !client.events.isEmpty());
        nowNs = TIMEOUT_NS;
        transport.poll();
        assertTrue(client.connection().isOpen());
        assertEquals(List.of(), client.templateIds);
    }

    @Test
    void shouldReportARejection() {
        connect(server(NO_USERS, false));
        assertOnlyClosed(AuthenticationFailure.class, "wrong user name or password");
        assertEquals(List.of(ConnectionProblem.OUTBOUND_LOGIN_FAILED), problems);
    }

    @Test
    void shouldRejectAServerThatAcceptsWithoutKnowingTheUser() {
        connect(server(NO_USERS, true));
        assertOnlyClosed(AuthenticationFailure.class, "signature is wrong");
    }

    @Test
    void shouldTimeOutOnASilentServer() {
        RecordingHandler silent = new RecordingHandler();
        connect(silent);
        await(() -> !silent.templateIds.isEmpty());
        nowNs = TIMEOUT_NS;
        assertOnlyClosed(TransportException.class, "timed out");
    }

    private void assertOnlyClosed(Class<?> type, String text) {
        await(client::isClosed);
        assertEquals(List.of("closed"), client.events);
        assertEquals(List.of(), client.templateIds);
        String cause = String.valueOf(client.cause);
        assertTrue(cause.startsWith(type.getName()) && cause.contains(text), cause);
    }

    private void connect(ConnectionHandler server) {
        transport.connect(
                "127.0.0.1",
                transport.listen("127.0.0.1", 0, accepted -> server).getPort(),
                TIMEOUT_NS,
                client);
    }

    private void await(BooleanSupplier condition) {
        Await.until(() -> "the transport", condition, () -> transport.park(1_000_000));
    }

    private static ConnectionHandler server(ScramUsers users, boolean acceptsAll) {
        ScramServer exchange = new ScramServer(users, ScramHash.SHA_256);
        return new RecordingHandler() {
            @Override
            public void onFrame(Connection from, Frame frame) {
                var request =
                        new MessageReader().loginRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
                request.skipMechanism();
                byte[] token = new byte[request.tokenLength()];
                request.getToken(token, 0, token.length);
                MessageWriter writer = new MessageWriter();
                try {
                    byte[] reply = exchange.respond(token);
                    writer.loginReply().putToken(reply, 0, reply.length).message("");
                } catch (ScramException e) {
                    byte[] reply = ("v=" + "A".repeat(43) + "=").getBytes(StandardCharsets.UTF_8);
                    ErrorCode code = acceptsAll ? ErrorCode.NONE : ErrorCode.AUTHENTICATION_FAILED;
                    writer.loginReply()
                            .code(code.code())
                            .putToken(reply, 0, reply.length)
                            .message(e.toString());
                }
                from.send(writer.buffer(), 0, writer.length());
                from.flush();
            }
        };
    }
}
