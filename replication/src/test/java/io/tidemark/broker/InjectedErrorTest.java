package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.BEYOND_DEADLINE;
import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.BrokerState.Status;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordPosition;
import io.tidemark.log.thread.InjectedError;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.testing.Sampled;
import io.tidemark.transport.http.RawHttp;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Throws an error at the n-th step of each kind of a leader's threads, and again in its handler. The sessions outlast
 * the test, so a failover depends on the broker deregistering itself.
 */
class InjectedErrorTest {
    private static final long FIRST_SEED = Long.getLong("tidemark.errors.seed", 1);
    private static final int SEEDS =
            Integer.getInteger("tidemark.errors.seeds", Boolean.getBoolean("tidemark.long") ? 10 : 1);

    /** Whether a broker keeps running after an error on one of its threads. */
    private enum Survives {
        NOTHING,
        LACK_OF_MEMORY,
        EVERYTHING
    }

    enum Kind {
        LANE("tidemark-1-lane", 40, Survives.NOTHING),
        SYNC("tidemark-1-sync", 20, Survives.NOTHING),
        CONDUCTOR("tidemark-1-conductor", 5, Survives.NOTHING),
        MAINTENANCE("tidemark-1-maintenance", 10, Survives.NOTHING),
        FLUSH("tidemark-1-flush", 10, Survives.NOTHING),
        LOADER("tidemark-1-loader", 5, Survives.LACK_OF_MEMORY),
        HTTP("tidemark-1-http", 2, Survives.LACK_OF_MEMORY),
        LISTENER("tidemark-1-listener", 5, Survives.EVERYTHING),
        SAMPLER("tidemark-1-sampler", 1, Survives.EVERYTHING),
        SECURITY("tidemark-1-security", 10, Survives.EVERYTHING),
        HANDSHAKE("tls-accept", 3, Survives.EVERYTHING);

        private final String thread;
        private final int stepsMax;
        private final Survives survives;

        Kind(String thread, int stepsMax, Survives survives) {
            this.thread = thread;
            this.stepsMax = stepsMax;
            this.survives = survives;
        }
    }

    @TempDir
    Path root;

    private final InjectedError errors = new InjectedError();
    private final List<CompletableFuture<RecordPosition>> sends = new ArrayList<>();
    private final List<CompletableFuture<Status>> lastStates = new ArrayList<>();
    private SecurityConfig security = SecurityConfig.none();

    static Stream<Arguments> cases() {
        return LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS)
                .boxed()
                .flatMap(seed -> Stream.of(Kind.values()).map(kind -> Arguments.of(kind, seed)));
    }

    @ParameterizedTest(name = "{0}; replay with -Dtidemark.errors.seed={1}")
    @MethodSource("cases")
    @Tag("slow")
    @Sampled(every = 3)
    void shouldContinueOrFailVisibly(Kind kind, long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed + kind.thread.hashCode());
        // Two consecutive seeds try both errors.
        boolean lacksMemory = (seed + kind.name().length()) % 2 == 0;
        Error error = lacksMemory ? new OutOfMemoryError("injected") : new StackOverflowError("injected");
        boolean survives =
                kind.survives == Survives.EVERYTHING || (lacksMemory && kind.survives == Survives.LACK_OF_MEMORY);
        try (Cluster cluster = start(kind);
                Client remote = connect(cluster.addresses());
                Producer overNetwork = remote.producer()) {
            Broker broker = cluster.broker(1);
            Producer embedded = broker.client().producer();
            remote.admin()
                    .createTopic(NewTopic.builder("t")
                            .assignment(List.of(List.of(1, 2, 3)))
                            .minIsr(2)
                            .durability(NewTopic.Durability.FSYNCED)
                            .build());
            cluster.awaitSettled("t");
            send(embedded).join();
            listen(broker);

            errors.arm(kind.thread, 1 + random.nextInt(kind.stepsMax), error, 1 + random.nextInt(2));
            Cluster.await("the error", () -> {
                var unused = send(embedded);
                send(overNetwork).join();
                use(kind, broker, remote);
                return errors.hasThrown();
            });
            List.of(embedded, overNetwork).forEach(producer -> {
                var unused = send(producer);
            });

            if (survives) {
                use(kind, broker, remote);
                assertEquals(200, get(broker, "/health"));
            } else {
                Cluster.await(
                        "the registration ends",
                        () -> cluster.read(MetadataKeys.brokerId(1)).isEmpty());
                assertSame(error, broker.state().cause().orElseThrow());
                assertEquals(List.of(), broker.leaderships());
                assertEquals(Status.FAILED, lastStates.get(0).get(DEADLINE.toSeconds(), TimeUnit.SECONDS));
                assertTrue(kind == Kind.HTTP || get(broker, "/health") == 503);
            }
            send(embedded).join();
            sends.forEach(CompletableFuture::join);
            assertEquals(
                    survives ? Status.RUNNING : Status.FAILED, broker.state().status());

            cluster.close(1);
            lastStates.forEach(CompletableFuture::join);
            assertAllSendsStored(remote);
        }
    }

    @Test
    void shouldFailTheEmbeddedClientsOfTheOnlyBroker() throws Exception {
        Error error = new StackOverflowError("injected");
        try (Broker broker =
                errors.call(() -> Broker.start(SingleBroker.config(root).build()))) {
            Client client = broker.client();
            client.admin().createTopic("t", 1, 1);
            Producer producer = client.producer(ProducerConfig.builder()
                    .deliveryTimeout(Duration.ofMinutes(10))
                    .linger(BEYOND_DEADLINE)
                    .build());
            CompletableFuture<RecordPosition> waiting = send(producer);

            errors.arm("conductor", 1, error, 2);

            assertThrows(ExecutionException.class, () -> waiting.get(DEADLINE.toSeconds(), TimeUnit.SECONDS));
            assertSame(
                    error,
                    assertThrows(IllegalStateException.class, broker::client).getCause());
        }
    }

    @Test
    void shouldNotPassAnErrorToTheHostThatInvokes() throws Exception {
        Error error = new OutOfMemoryError("injected");
        BrokerConfig config =
                SingleBroker.config(root).threading(ThreadingMode.INVOKER).build();
        errors.call(() -> {
            try (Broker broker = Broker.start(config)) {
                errors.arm("lane", 1, error, 0);
                broker.invoke();

                assertSame(error, broker.state().cause().orElseThrow());
                assertEquals(1, broker.counters().get("broker.failed"));
                return error;
            }
        });
    }

    private Cluster start(Kind kind) throws InterruptedException, ExecutionException {
        if (kind == Kind.SECURITY || kind == Kind.HANDSHAKE) {
            security = DevelopmentCa.create(root.resolve("tls"))
                    .config("broker")
                    .reloadInterval(Duration.ofMillis(20))
                    .build();
        }
        Cluster cluster = new Cluster(root);
        cluster.sessionTtl(Duration.ofMinutes(10));
        errors.call(() -> cluster.start(1, config -> config.security(security).httpListen("127.0.0.1:0")));
        cluster.start(2, config -> config.security(security));
        cluster.start(3, config -> config.security(security));
        return cluster;
    }

    private Client connect(String addresses) {
        return Client.connect(
                addresses, ClientConfig.builder().security(security).build());
    }

    private CompletableFuture<RecordPosition> send(Producer producer) {
        byte[] number = Integer.toString(sends.size()).getBytes(StandardCharsets.UTF_8);
        CompletableFuture<RecordPosition> sent = producer.send("t", null, number);
        sends.add(sent);
        return sent;
    }

    /** Gives work to the threads that records do not need. */
    private void use(Kind kind, Broker broker, Client client) {
        switch (kind) {
            case LOADER -> {
                try (Consumer consumer = client.consumer()) {
                    assertFalse(consumer.offsetsForTimes(Map.of(ConsumerFixture.P0, 0L))
                            .isEmpty());
                }
            }
            case HANDSHAKE -> {
                try (Client another = connect(broker.address())) {
                    assertEquals(3, another.admin().describeCluster().brokers().size());
                }
            }
            case LISTENER -> listen(broker);
            case SAMPLER -> assertEquals(200, get(broker, "/api/cluster"));
            default -> {
                // The records or a timer keep it busy.
            }
        }
    }

    /** Adds a listener that waits for the end of the broker's service. */
    private void listen(Broker broker) {
        CompletableFuture<Status> last = new CompletableFuture<>();
        lastStates.add(last);
        withProbe(() -> broker.addListener(new BrokerListener() {
            @Override
            public void onStateChanged(BrokerState state) {
                if (!state.isRunning()) {
                    last.complete(state.status());
                }
            }
        }));
    }

    private void withProbe(Runnable startsThreads) {
        assertDoesNotThrow(() -> errors.call(Executors.callable(startsThreads)));
    }

    private static int get(Broker broker, String path) {
        int port = URI.create("http://" + broker.httpAddress().orElseThrow()).getPort();
        return new RawHttp(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                .get(path)
                .status();
    }

    private void assertAllSendsStored(Client client) {
        try (Consumer consumer = client.consumer()) {
            consumer.assign("t");
            consumer.seek("t", 0, 0);
            List<ConsumedRecord> stored = ConsumerFixture.read(consumer, sends.size());
            for (int number = 0; number < sends.size(); number++) {
                byte[] value =
                        stored.get((int) sends.get(number).join().offset()).value();
                assertEquals(Integer.toString(number), new String(value, StandardCharsets.UTF_8));
            }
        }
    }
}
