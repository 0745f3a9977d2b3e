package io.tidemark.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.BrokersUnreachableException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClusterBinding;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.transport.NettyTransport;
import java.time.Duration;
import java.util.List;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** A client uses one cluster only. The fake brokers accept every handshake, as a fenced broker does. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClusterBindingTest {
    private static final Duration SHORT = Duration.ofMillis(100);

    private final FakeCluster cluster = new FakeCluster(1);
    private final CapturedLog log = new CapturedLog(ClusterBinding.class);

    @AfterEach
    void close() {
        log.close();
        cluster.close();
    }

    private void becomeCluster(String id) {
        cluster.on(() -> cluster.clusterId = id);
        cluster.reset(1);
    }

    private static void assertReports(String text, Executable call) {
        String message =
                String.valueOf(assertThrows(RuntimeException.class, call).getMessage());
        assertTrue(message.contains(text), message);
    }

    @Test
    @Tag("slow")
    void shouldReportAnAddressTakenOverByAnotherClusterAndResumeWhenItsOwnReturns() throws Exception {
        cluster.createTopic("t", 1);
        try (Client client = Client.connect(
                cluster.addresses(),
                ClientConfig.builder().requestTimeout(Duration.ofMillis(500)).build())) {
            Producer patient = client.producer();
            patient.send("t", null, new byte[1]).join();
            becomeCluster("other");
            int requests = cluster.on(() -> cluster.produceRequests + cluster.metadataRequests);
            var waiting = patient.send("t", null, new byte[1]);
            String text = "address=" + cluster.address(1) + ", brokerClusterId=other, clientClusterId=fake";
            log.await(text);

            Producer producer = client.producer(ProducerConfig.builder()
                    .deliveryTimeout(SHORT)
                    .blockTimeout(SHORT)
                    .build());
            Consumer consumer = client.consumer();
            consumer.assign("t");
            assertReports(text, () -> producer.send("t", null, new byte[1]).join());
            assertReports(text, () -> producer.send("new", null, new byte[1]).join());
            assertReports(text, () -> consumer.position("t", 0));
            assertReports(text, () -> client.admin().listTopics());
            assertEquals(requests, cluster.on(() -> cluster.produceRequests + cluster.metadataRequests));
            assertEquals(List.of(), log.remaining());

            becomeCluster("fake");
            assertEquals(1, waiting.join().offset());
        }
    }

    @Test
    void shouldUseTheFirstClusterOfAMixedBootstrapList() throws Exception {
        try (FakeCluster other = new FakeCluster(1)) {
            other.on(() -> other.clusterId = "other");
            // The clock is fixed, so that a slow machine cannot make the first address count as silent.
            try (Client client = TidemarkClient.connect(
                    new BrokerAddresses(HostPort.parse(cluster.addresses() + "," + other.addresses()), ""),
                    ClientConfig.builder().build(),
                    NettyTransport.factory(),
                    new ClientAgent.Clocks(() -> 1, SystemEpochClock.INSTANCE))) {
                log.await("address=" + other.address(1) + ", brokerClusterId=other");
                for (int i = 0; i < 4; i++) {
                    assertEquals("fake", client.admin().describeCluster().clusterId());
                }
                assertEquals(0, other.on(() -> other.metadataRequests));
            }
        }
    }

    @Test
    void shouldNotUseABrokerWithoutTheClusterIdOfTheCoordinationService() {
        for (String id : List.of("", "other")) {
            becomeCluster(id);
            assertThrows(
                    BrokersUnreachableException.class,
                    () -> TidemarkClient.connect(
                            new BrokerAddresses(HostPort.parse(cluster.addresses()), "registered"),
                            ClientConfig.builder()
                                    .connectTimeout(Duration.ofMillis(300))
                                    .build(),
                            NettyTransport.factory(),
                            new ClientAgent.Clocks(SystemNanoClock.INSTANCE, SystemEpochClock.INSTANCE)));
        }
        assertEquals(0, cluster.on(() -> cluster.metadataRequests));
    }
}
