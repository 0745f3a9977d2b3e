package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import io.tidemark.transport.http.RawHttp;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A broker's host fills its heap while clients in this JVM send records and open connections. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class FullHeapTest {
    private static final int ROUNDS =
            Integer.getInteger("tidemark.heap.rounds", Boolean.getBoolean("tidemark.long") ? 10 : 1);

    @TempDir
    Path directory;

    private final List<CompletableFuture<RecordPosition>> sends = new ArrayList<>();

    static Stream<String> collectors() {
        return IntStream.range(0, ROUNDS).mapToObj(round -> round % 2 == 0 ? "Serial" : "G1");
    }

    @ParameterizedTest
    @MethodSource("collectors")
    void shouldServeAgainOrReportItsFailure(String collector) throws IOException, InterruptedException {
        Process host = start(collector);
        BufferedReader output = host.inputReader();
        try {
            List<String> addresses = List.of(lineWith(output, "ready ").split(" ", -1));
            RawHttp http = new RawHttp(socketAddress(addresses.get(1)));
            assertEquals(200, http.get("/health").status());
            try (Client client = Client.connect(addresses.get(0))) {
                client.admin().createTopic("t", 1, 1);
                Producer producer = client.producer();
                send(producer).join();

                host.getOutputStream().write(1);
                host.getOutputStream().flush();
                CompletableFuture<String> freed = CompletableFuture.supplyAsync(() -> lineWith(output, "freed"));
                Cluster.await("the end of the shortage", () -> {
                    var unused = send(producer);
                    if (sends.size() % 50 == 0) {
                        addresses.forEach(FullHeapTest::connect);
                    }
                    return freed.isDone();
                });

                CompletableFuture<RecordPosition> last = send(producer);
                Cluster.await("a reply or a failure", () -> last.isDone() || hasFailed(http));
                System.out.println("after the shortage: " + http.get("/health").body());
                if (!hasFailed(http)) {
                    sends.forEach(CompletableFuture::join);
                    assertTrue(SingleBroker.send(addresses.get(0)) >= sends.size());
                }
                // A broker that has failed leaves sends incomplete.
                sends.forEach(send -> {
                    var unused = send.exceptionally(closed -> null);
                });
                client.close(Duration.ZERO);
            }
            host.getOutputStream().close();
            lineWith(output, "closed");
            host.waitFor();
        } catch (RuntimeException | AssertionError e) {
            printThreads(host);
            // Unlike the process's own method, this keeps the unread output.
            host.toHandle().destroyForcibly();
            output.lines().forEach(System.out::println);
            throw e;
        } finally {
            host.destroyForcibly();
        }
        assertAcknowledgedAreStored();
    }

    private Process start(String collector) throws IOException {
        return new ProcessBuilder(
                        tool("java"),
                        "-Xmx48m",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+Use" + collector + "GC",
                        "-Dtidemark.heap.ms=" + Long.getLong("tidemark.heap.ms", 1000),
                        "-cp",
                        System.getProperty("java.class.path"),
                        FullHeapMain.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .start();
    }

    private void printThreads(Process host) throws IOException, InterruptedException {
        Path dump = directory.resolve("threads.txt");
        Process jstack = new ProcessBuilder(tool("jstack"), Long.toString(host.pid()))
                .redirectErrorStream(true)
                .redirectOutput(dump.toFile())
                .start();
        if (!jstack.waitFor(20, TimeUnit.SECONDS)) {
            jstack.destroyForcibly();
        }
        Files.copy(dump, System.out);
    }

    private static String tool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    private static String lineWith(BufferedReader output, String beginning) {
        return output.lines()
                .peek(System.out::println)
                .filter(line -> line.startsWith(beginning))
                .findFirst()
                .orElseThrow()
                .substring(beginning.length());
    }

    private static InetSocketAddress socketAddress(String address) {
        URI uri = URI.create("tcp://" + address);
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), uri.getPort());
    }

    /** An accept without memory must not close the port. */
    private static void connect(String address) {
        try (Socket socket = new Socket()) {
            socket.connect(socketAddress(address), 100);
        } catch (IOException backlogIsFull) {
            // Both ports are checked afterwards.
        }
    }

    private static boolean hasFailed(RawHttp http) {
        return http.get("/health").body().contains("FAILED");
    }

    private CompletableFuture<RecordPosition> send(Producer producer) {
        CompletableFuture<RecordPosition> sent = producer.send("t", null, valueOf(sends.size()));
        sends.add(sent);
        return sent;
    }

    private static byte[] valueOf(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private void assertAcknowledgedAreStored() {
        int count = (int) sends.stream()
                .takeWhile(sent -> !sent.isCompletedExceptionally())
                .count();
        try (Broker broker = Broker.start(SingleBroker.config(directory).build());
                Consumer consumer = broker.client().consumer()) {
            consumer.assign("t");
            consumer.seek("t", 0, 0);
            List<ConsumedRecord> stored = new ArrayList<>();
            while (stored.size() < count) {
                assertTrue(stored.addAll(consumer.poll(ConsumerFixture.WAIT)), "records are missing");
            }
            for (int number = 0; number < count; number++) {
                assertArrayEquals(valueOf(number), stored.get(number).value());
            }
        }
    }
}
