package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.CapturedLog;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import io.tidemark.wire.Schema;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import io.tidemark.wire.sbe.LoginReplyDecoder;
import io.tidemark.wire.sbe.MessageHeaderEncoder;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Connections between this release and one before 0.9, in both directions. */
class OldPeerTest {
    private static final String STEP = "upgrade brokers and native clients to 0.9 first, or stop them all";

    private final MessageWriter writer = new MessageWriter();

    @TempDir
    Path root;

    @Test
    void shouldTellEachOldPeerTheStepAndLogItOnce() throws IOException {
        try (Broker broker = Broker.start(SingleBroker.config(root).build());
                CapturedLog log = new CapturedLog(ConnectionWarnings.class)) {
            for (int version = 0; version < Schema.OLDEST_VERSION; version++) {
                writer.hello()
                        .protocolVersion(FrameDescriptor.PROTOCOL_VERSION)
                        .role((short) Role.PROBE.code())
                        .clusterId("");
                DirectBuffer reply = rejection(broker, version);
                HelloReplyDecoder hello = new MessageReader().helloReply(reply, 0, reply.capacity());
                assertEquals(ErrorCode.UNSUPPORTED_VERSION.code(), hello.code());
                // A probe would conclude from another incarnation that the broker has exited.
                assertEquals(
                        broker.client()
                                .admin()
                                .describeCluster()
                                .brokers()
                                .get(0)
                                .incarnation(),
                        hello.incarnation());
                hello.skipClusterId();
                assertNamesStep(hello.message());
            }

            writer.loginRequest().correlationId(0).mechanism("SCRAM-SHA-256").putToken(new byte[0], 0, 0);
            DirectBuffer reply = rejection(broker, Schema.OLDEST_VERSION - 1);
            LoginReplyDecoder login = new MessageReader().loginReply(reply, 0, reply.capacity());
            assertEquals(ErrorCode.UNSUPPORTED_VERSION.code(), login.code());
            login.skipToken();
            assertNamesStep(login.message());

            List<String> lines = log.remaining();
            assertEquals(1, lines.size(), lines::toString);
            assertNamesStep(lines.get(0));
        }
    }

    @Test
    void shouldFailAClientOnlyIfAllItsBrokersAreOld() throws IOException {
        try (ServerSocket old = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            new Thread(() -> serveAsOldBroker(old)).start();
            String address = "127.0.0.1:" + old.getLocalPort();

            TidemarkException failure = assertThrows(TidemarkException.class, () -> Client.connect(address));
            assertEquals(ErrorCode.UNSUPPORTED_VERSION, failure.reason());
            assertNamesStep(String.valueOf(failure.getMessage()));

            try (Broker broker = Broker.start(SingleBroker.config(root).build());
                    Client client = Client.connect(address + "," + broker.address())) {
                client.admin().createTopic("t", 1, 1);
                assertEquals(
                        0, client.producer().send("t", null, new byte[1]).join().offset());
            }
        }
    }

    /** Sends the writer's message as an older version, and returns the reply once the broker has disconnected. */
    private DirectBuffer rejection(Broker broker, int version) throws IOException {
        String address = broker.address();
        int colon = address.lastIndexOf(':');
        try (Socket socket = new Socket(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)))) {
            send(socket, version);
            DirectBuffer reply = receive(socket);
            assertEquals(-1, socket.getInputStream().read());
            return reply;
        }
    }

    /** Accepts every Hello, as release 0.8 does. */
    private void serveAsOldBroker(ServerSocket server) {
        while (!server.isClosed()) {
            try (Socket socket = server.accept()) {
                receive(socket);
                writer.helloReply()
                        .code(ErrorCode.NONE.code())
                        .brokerId(9)
                        .incarnation(1)
                        .batchBytesMax(1 << 20)
                        .clusterId("old")
                        .message("");
                send(socket, Schema.OLDEST_VERSION - 1);
            } catch (IOException closed) {
                // The client or the test has ended.
            }
        }
    }

    private void send(Socket socket, int version) throws IOException {
        new MessageHeaderEncoder().wrap(writer.buffer(), 0).version(version);
        ByteBuffer frame = ByteBuffer.allocate(FrameDescriptor.HEADER_OFFSET + writer.length())
                .order(FrameDescriptor.BYTE_ORDER)
                .putInt(Integer.BYTES + writer.length())
                .putInt(writer.length())
                .put(writer.copy());
        socket.getOutputStream().write(frame.array());
    }

    private static DirectBuffer receive(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        in.skipNBytes(Integer.BYTES);
        return Buffers.wrap(in.readNBytes(Integer.reverseBytes(in.readInt())));
    }

    private static void assertNamesStep(String text) {
        assertTrue(text.contains(STEP), text);
    }
}
