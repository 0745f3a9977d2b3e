package io.tidemark.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ListenerLimitsTest {
    @TempDir
    Path root;

    private static boolean isServed(KafkaFixture cluster) {
        try (KafkaSocket socket = cluster.connect(1)) {
            return socket.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class)
                            .errorCode()
                    == 0;
        } catch (UncheckedIOException closed) {
            return false;
        }
    }

    @Test
    void shouldShareTheConnectionLimitWithTheNativePort() {
        try (KafkaFixture cluster =
                KafkaFixture.start(root, 1, config -> config.connectionsMax(1).lanes(1))) {
            try (Client client = Client.connect(cluster.broker(1).address())) {
                client.admin().describeCluster();
                assertFalse(isServed(cluster));
            }
            KafkaFixture.await("a free connection", () -> isServed(cluster));
        }
    }

    @Test
    @Tag("slow")
    void shouldCloseSilentIdleAndStalledConnections() {
        Duration second = Duration.ofSeconds(1);
        try (KafkaFixture cluster = KafkaFixture.start(
                        root,
                        1,
                        config -> config.handshakeTimeout(second)
                                .connectionIdleMax(second)
                                .transferTimeout(second));
                KafkaSocket silent = cluster.connect(1);
                KafkaSocket idle = cluster.connect(1);
                KafkaSocket stalled = cluster.connect(1)) {
            idle.send(new ApiVersionsRequestData(), 0);
            stalled.write(new byte[] {0, 0, 0, 100, 0});
            assertTrue(silent.isClosedByBroker());
            assertTrue(stalled.isClosedByBroker());
            KafkaFixture.await("the idle timeout", idle::isClosedByBroker);
        }
    }

    @Test
    @Tag("slow")
    void shouldCloseClientsWhoseUnreadRepliesExceedTheBudget() {
        // The reply repeats the names, and is larger than the kernel's buffers.
        String[] names = new String[500];
        Arrays.setAll(names, i -> i + "x".repeat(32_000));
        try (KafkaFixture cluster = KafkaFixture.start(
                        root, 1, config -> config.memoryBytes(16 << 20).transferTimeout(Duration.ofHours(1)));
                KafkaSocket larger = cluster.connect(1);
                KafkaSocket smaller = cluster.connect(1)) {
            larger.send(MetadataApiTest.request(names), 12);
            assertFalse(larger.isClosedByBroker());
            smaller.send(MetadataApiTest.request(Arrays.copyOf(names, 450)), 12);
            // A reply that is read as fast as it is written never counts against the budget.
            KafkaFixture.await("the eviction", () -> KafkaFixture.rejections(cluster.broker(1), "replies") > 0);

            assertEquals(
                    450, smaller.receive(MetadataResponseData.class).topics().size());
            assertTrue(larger.readUntilClosed() < 500 * 32_000);
            assertTrue(isServed(cluster));
        }
    }

    @Test
    @Tag("slow")
    void shouldThrottleLongPollsAboveTheBudgetInsteadOfClosingThem() {
        List<KafkaSocket> sockets = new ArrayList<>();
        try (KafkaFixture cluster = KafkaFixture.start(root, 1, config -> config.memoryBytes(16 << 20))) {
            RecordRequests.createTopic(cluster, NewTopic.builder("t").partitions(50));
            FetchRequestData poll = RecordRequests.fetch("t", new long[50]).setMaxWaitMs(60_000);
            for (int i = 0; i < 100; i++) {
                sockets.add(cluster.connect(1));
                sockets.get(i).send(poll, 12);
            }
            KafkaSocket last = sockets.remove(99);
            try (last) {
                FetchResponseData throttled = last.receive(FetchResponseData.class);
                assertTrue(throttled.throttleTimeMs() > 0);
                RecordRequests.send(last, RecordRequests.produce("t", RecordRequests.batch("a")));
            }
            for (KafkaSocket socket : sockets) {
                FetchResponseData reply = socket.receive(FetchResponseData.class);
                while (reply.throttleTimeMs() > 0) {
                    reply = socket.call(poll, 12, FetchResponseData.class);
                }
                assertEquals(
                        List.of("a"),
                        RecordRequests.values(RecordRequests.partitions(reply).get(0)));
            }
        } finally {
            sockets.forEach(KafkaSocket::close);
        }
    }
}
