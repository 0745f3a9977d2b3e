package io.tidemark.client.internal;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.NettyTransport;
import io.tidemark.transport.Transport;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.agrona.concurrent.SystemEpochClock;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls of the client thread to its clock and its transport fail at random, as allocations do in a full heap. */
@Tag("slow")
class FailedAllocationTest {
    private static final Set<String> FAILING = Set.of("send", "poll", "park", "onFrame");
    private static final int RECORDS = 200;

    private final long seed = Long.getLong("tidemark.seed", 1);
    private final Random random = new Random(seed);
    private final AtomicInteger failures = new AtomicInteger();
    private final IdentityHashMap<Object, Connection> connections = new IdentityHashMap<>();
    private volatile boolean armed;

    private void mayFail(int oneIn) {
        if (armed && Thread.currentThread().getName().equals("tidemark-client") && random.nextInt(oneIn) == 0) {
            failures.incrementAndGet();
            throw new OutOfMemoryError("injected");
        }
    }

    private <T> T failing(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            if (FAILING.contains(method.getName())) {
                mayFail(50);
            }
            try {
                return wrap(method.invoke(
                        target,
                        args == null
                                ? null
                                : Arrays.stream(args).map(this::wrap).toArray()));
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    private @Nullable Object wrap(@Nullable Object value) {
        if (value instanceof Connection connection) {
            return connections.computeIfAbsent(connection, key -> failing(Connection.class, connection));
        }
        return value instanceof ConnectionHandler handler ? failing(ConnectionHandler.class, handler) : value;
    }

    private Client connect(String address) {
        return TidemarkClient.connect(
                new BrokerAddresses(HostPort.parse(address), ""),
                ClientConfig.builder().build(),
                name -> failing(Transport.class, NettyTransport.factory().open(name)),
                new ClientAgent.Clocks(
                        () -> {
                            mayFail(20);
                            return System.nanoTime();
                        },
                        SystemEpochClock.INSTANCE));
    }

    @Test
    void shouldStoreAndDeliverEveryRecordOnce(@TempDir Path directory) {
        System.out.println("FailedAllocationTest: -Dtidemark.seed=" + seed);
        try (Broker broker = Broker.start(BrokerConfig.builder()
                        .brokerId(1)
                        .port(0)
                        .dataDirectory(directory)
                        .coordination("local:")
                        .build());
                Client client = connect(broker.address())) {
            client.admin().createTopic("t", 1, 1);
            Producer producer = client.producer();
            Consumer consumer = client.consumer();
            consumer.assign("t");
            Consumer member =
                    client.consumer(ConsumerConfig.builder().groupId("g").build());
            member.subscribe("t");
            armed = true;
            int processed = 0;
            for (int i = 0; i < RECORDS; i++) {
                assertEquals(i, producer.send("t", null, new byte[i]).join().offset());
                assertEquals(1, consumer.poll(DEADLINE, record -> {}));
                assertEquals(i + 1, consumer.position("t", 0));
                processed = work(member, processed, Duration.ZERO);
            }
            while (processed < RECORDS) {
                processed = work(member, processed, Duration.ofSeconds(1));
            }
            armed = false;
            assertTrue(failures.get() > 10, "failures=" + failures);
        }
    }

    /** A member may get a record again, but must skip none. */
    private static int work(Consumer member, int processed, Duration timeout) {
        int next = processed;
        for (ConsumedRecord record : member.poll(timeout)) {
            assertTrue(record.offset() <= next, "skipped: offset=" + next);
            next = Math.max(next, (int) record.offset() + 1);
        }
        var unused = member.commitAsync();
        return next;
    }
}
