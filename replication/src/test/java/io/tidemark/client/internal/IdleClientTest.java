package io.tidemark.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.agent.MetadataCall;
import io.tidemark.coordination.Await;
import io.tidemark.transport.NettyTransport;
import io.tidemark.transport.Transport;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.SystemEpochClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The timeouts with which a client's thread parks. Each one that expires is a wake-up. */
class IdleClientTest {
    private final ClientClock clock = new ClientClock();
    private volatile long parkMs;

    @Test
    void shouldSetNoTimerUntilAReplyIsOverdue() {
        try (FakeCluster cluster = new FakeCluster(1);
                TidemarkClient client = connect(cluster.addresses())) {
            awaitPark(1000);
            clock.stop();
            cluster.on(() -> cluster.frozen = 1);
            ClientAgent agent = client.agent();
            MetadataCall call = new MetadataCall(Set.of(), 0, clock.nanoTime() + TimeUnit.SECONDS.toNanos(1));
            agent.execute(() -> agent.started().join().calls().add(call));
            awaitPark(250);

            clock.advance(Duration.ofMillis(300));
            agent.wakeUp();
            awaitPark(100);

            clock.advance(Duration.ofMillis(660));
            agent.wakeUp();
            awaitPark(40);
        }
    }

    @Test
    @Tag("slow")
    void shouldWakeOnceASecondWithAnIdleProducerAndGroupMember(@TempDir Path directory) {
        try (Broker broker = Broker.start(BrokerConfig.builder()
                        .brokerId(1)
                        .port(0)
                        .lanes(1)
                        .dataDirectory(directory)
                        .coordination("local:")
                        .build());
                Client client = connect(broker.address())) {
            client.admin().createTopic("t", 1, 1);
            assertEquals(
                    0, client.producer().send("t", null, new byte[1]).join().offset());
            Consumer consumer = client.consumer(ConsumerConfig.builder()
                    .groupId("g")
                    .heartbeatInterval(Duration.ofSeconds(3))
                    .fetchMaxWait(Duration.ofSeconds(1))
                    .build());
            consumer.subscribe("t");
            assertEquals(1, consumer.poll(Await.DEADLINE).size());
            assertTrue(consumer.poll(Duration.ZERO).isEmpty());

            awaitPark(1000);
        }
    }

    private void awaitPark(long expectedMs) {
        Await.until(() -> "a park of " + expectedMs + " ms, not " + parkMs, () -> parkMs == expectedMs);
    }

    private TidemarkClient connect(String address) {
        return TidemarkClient.connect(
                new BrokerAddresses(HostPort.parse(address), ""),
                ClientConfig.builder().build(),
                name -> watched(NettyTransport.factory().open(name)),
                new ClientAgent.Clocks(clock, SystemEpochClock.INSTANCE));
    }

    private Transport watched(Transport transport) {
        return (Transport) Proxy.newProxyInstance(
                Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("park")) {
                        parkMs = TimeUnit.NANOSECONDS.toMillis((Long) arguments[0]);
                    }
                    return method.invoke(transport, arguments);
                });
    }
}
