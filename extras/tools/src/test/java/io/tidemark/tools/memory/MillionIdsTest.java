package io.tidemark.tools.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TransactionDescription;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.tools.MeasuredMain;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.ChildProcesses;
import io.tidemark.tools.system.ResourceUsage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.agrona.CloseHelper;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A broker process with 128 MiB and default settings keeps a million transactional ids. Prints its figures. */
@Tag("slow")
@Tag("long")
class MillionIdsTest {
    private static final int IDS = 1_000_000;
    private static final int CONNECTIONS = 200;
    private static final int REPLY_BYTES = 24;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final List<String> JVM_OPTIONS =
            List.of("-Xmx128m", "-XX:+ExitOnOutOfMemoryError", "-XX:-UsePerfData");

    private final ChildProcesses children = new ChildProcesses();
    private final int port = Ports.findFree();
    private final int kafkaPort = Ports.findFree();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory = Path.of("");

    @AfterEach
    void killProcesses() {
        children.destroy();
    }

    @Test
    @Timeout(900)
    void shouldKeepAndListAllIdsThroughARestart() throws Exception {
        ChildProcess broker = startBroker("first");
        TransactionDescription oldest;
        try (Client client = connect();
                Producer producer = producer(client, "oldest")) {
            client.admin().createTopic("out", 1, 1);
            begin(producer);
            producer.commitTransaction();
            // This waits for all coordinators.
            assertEquals(1, client.admin().listTransactions().size());
            printHeap("first", "one id");
            createIds();
            printHeap("first", "all ids");
            oldest = client.admin().describeTransaction("oldest");
        }
        broker.kill();
        assertTrue(broker.awaitEnd(TIMEOUT));

        startBroker("second");
        long startNs = System.nanoTime();
        try (Client client = connect();
                Producer open = producer(client, id(0))) {
            assertEquals(List.of(), client.admin().listOpenTransactions());
            System.out.println("MillionIdsTest: loadMs=" + (System.nanoTime() - startNs) / 1_000_000);
            printHeap("second", "loaded");
            assertEquals(oldest, client.admin().describeTransaction("oldest"));
            begin(open);
            assertEquals(1, client.admin().describeTransaction(id(0)).producerEpoch());

            assertKafkaLists(oldest.producerId());
            String error = assertThrows(TidemarkException.class, client.admin()::listTransactions)
                    .getMessage();
            assertTrue(error.contains("use forEachTransaction"), error);
        }
        assertTrue(start("list", Tidemark.class, "transaction", "list", "--brokers", "127.0.0.1:" + port)
                .awaitEnd(TIMEOUT));
        try (Stream<String> lines = Files.lines(directory.resolve("list.log"))) {
            assertEquals(IDS, lines.filter(line -> line.contains("orders-")).count());
        }
    }

    private void assertKafkaLists(long oldestProducerId) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + kafkaPort))) {
            assertEquals(
                    List.of(id(0)),
                    list(admin, new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING))));
            assertEquals(
                    List.of("oldest"),
                    list(admin, new ListTransactionsOptions().filterProducerIds(List.of(oldestProducerId))));
            assertInstanceOf(
                    PolicyViolationException.class,
                    assertThrows(ExecutionException.class, () -> list(admin, new ListTransactionsOptions()))
                            .getCause());
        }
    }

    private static List<String> list(Admin admin, ListTransactionsOptions options) throws Exception {
        return admin.listTransactions(options).all().get().stream()
                .map(TransactionListing::transactionalId)
                .toList();
    }

    /** Has one request in flight on each connection. */
    private void createIds() throws IOException {
        List<Socket> sockets = new ArrayList<>();
        try {
            while (sockets.size() < CONNECTIONS) {
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), kafkaPort);
                sockets.add(socket);
                socket.setSoTimeout((int) TIMEOUT.toMillis());
                // The broker keeps only a few connections without a handshake.
                socket.getOutputStream()
                        .write(KafkaProtocol.frame(0, 0, new ApiVersionsRequestData())
                                .array());
                socket.getInputStream()
                        .skipNBytes(ByteBuffer.wrap(socket.getInputStream().readNBytes(Integer.BYTES))
                                .getInt());
            }
            for (int i = 0; i < IDS + CONNECTIONS; i++) {
                Socket socket = sockets.get(i % CONNECTIONS);
                if (i >= CONNECTIONS) {
                    // The length, the correlation id and the throttle time precede the error.
                    assertEquals(
                            0,
                            ByteBuffer.wrap(socket.getInputStream().readNBytes(REPLY_BYTES))
                                    .getShort(3 * Integer.BYTES));
                }
                if (i < IDS) {
                    var init = new InitProducerIdRequestData()
                            .setTransactionalId(id(i))
                            .setTransactionTimeoutMs(60_000);
                    socket.getOutputStream()
                            .write(KafkaProtocol.frame(i, 1, init).array());
                }
            }
        } finally {
            CloseHelper.closeAll(sockets);
        }
    }

    /** As Flink names them, with 30 to 100 characters. */
    private static String id(int number) {
        return "orders-to-warehouse-sink-" + "x".repeat(number % 67) + "-" + number % 16 + "-" + number / 16;
    }

    private Client connect() {
        return Client.connect("127.0.0.1:" + port);
    }

    private static Producer producer(Client client, String id) {
        return client.producer(ProducerConfig.builder()
                .transactionalId(id)
                .transactionTimeout(Duration.ofHours(1))
                .build());
    }

    private static void begin(Producer producer) {
        producer.beginTransaction();
        producer.send("out", 0, null, new byte[1]).join();
    }

    private void printHeap(String broker, String state) {
        long heapBytes =
                ResourceUsage.request(directory.resolve(broker), TIMEOUT).heapBytes();
        System.out.println("MillionIdsTest: " + state + ": heapBytes=" + heapBytes);
    }

    private ChildProcess startBroker(String name) throws IOException {
        String options =
                "broker --id 1 --coordination local: --exit-with-parent --port " + port + " --kafka-port " + kafkaPort;
        String[] arguments = Stream.of(
                        Stream.of(Files.createDirectory(directory.resolve(name)).toString()),
                        Stream.of(options.split(" ")),
                        Stream.of("--data", directory.resolve("data").toString()))
                .flatMap(words -> words)
                .toArray(String[]::new);
        ChildProcess broker = start(name, MeasuredMain.class, arguments);
        broker.awaitLine("ready ", TIMEOUT);
        return broker;
    }

    private ChildProcess start(String name, Class<?> mainClass, String... arguments) {
        var command = new ChildProcess.Command(
                name, mainClass, JVM_OPTIONS, List.of(arguments), directory.resolve(name + ".log"));
        return children.start(name, () -> ChildProcess.start(command));
    }
}
