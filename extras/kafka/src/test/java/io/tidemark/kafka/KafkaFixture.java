package io.tidemark.kafka;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.fixture.ClusterViews;
import io.tidemark.metrics.Metric;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.agrona.CloseHelper;

/** Brokers 1 to N in this JVM, with two lanes and a Kafka port each. Broker 1 is the first controller. */
final class KafkaFixture implements AutoCloseable {
    /** The longest wait that a broker grants to a fetch. */
    static final Duration WAIT = Duration.ofSeconds(60);

    private final List<Coordination> coordinations = new ArrayList<>();
    private final List<Broker> brokers = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();
    private final List<Socket> reservations = new ArrayList<>();
    private LocalStore store;
    private Client client;

    private KafkaFixture(LocalStore store) {
        this.store = store;
    }

    static KafkaFixture start(Path root, int count) {
        return start(root, count, config -> {});
    }

    static KafkaFixture start(Path root, int count, Consumer<BrokerConfig.Builder> settings) {
        return start(root, count, settings, LocalStore.create());
    }

    static KafkaFixture start(Path root, int count, Consumer<BrokerConfig.Builder> settings, LocalStore store) {
        KafkaFixture fixture = new KafkaFixture(store);
        try {
            for (int i = 0; i < count; i++) {
                fixture.add(root, settings);
            }
            return fixture;
        } catch (RuntimeException | Error e) {
            fixture.close();
            throw e;
        }
    }

    static BrokerConfig.Builder config(Path root, int id) {
        return BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(root.resolve("broker-" + id))
                .coordination("local:")
                .lanes(2)
                .segmentBytes(16 << 20)
                .sessionTtl(TestDeadline.BEYOND_DEADLINE)
                .replicaLagMax(TestDeadline.BEYOND_DEADLINE)
                .handshakeTimeout(TestDeadline.BEYOND_DEADLINE)
                .controller(controller -> controller.withAutoLeaderRebalance(false))
                .kafkaPort(0);
    }

    /** Returns once the running brokers know each other and the controller, which a start does not wait for. */
    Broker add(Path root, Consumer<BrokerConfig.Builder> settings) {
        BrokerConfig.Builder config = config(root, brokers.size() + 1);
        settings.accept(config);
        Coordination coordination = store.connect(CoordinationConfig.builder().build());
        coordinations.add(coordination);
        brokers.add(Broker.start(config.build(), coordination));
        ports.add(broker(brokers.size())
                .kafkaAddress()
                .map(address -> URI.create("//" + address).getPort())
                .orElse(0));
        List<Broker> running =
                brokers.stream().filter(broker -> broker.state().isRunning()).toList();
        await("the brokers to agree on a controller", () -> ClusterViews.agree(running));
        return broker(brokers.size());
    }

    /** Starts a stopped broker again, on its Kafka port. */
    void restart(Path root, int id) {
        Coordination coordination = store.connect(CoordinationConfig.builder().build());
        coordinations.set(id - 1, coordination).close();
        brokers.set(
                id - 1,
                Broker.start(config(root, id).kafkaPort(ports.get(id - 1)).build(), coordination));
        client = id == 1 ? null : client;
    }

    /** Keeps the broker's Kafka port bound. A client would take metadata from another test's broker on that port. */
    void stop(int id, Consumer<Broker> how) {
        how.accept(broker(id));
        Socket socket = new Socket();
        reservations.add(socket);
        try {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), ports.get(id - 1)));
        } catch (IOException taken) {
            // The new owner is unlikely to be a Kafka listener.
        }
    }

    /** Gives the brokers that start from now on another store. */
    void replaceStore(LocalStore next) {
        coordinations.forEach(Coordination::close);
        store.close();
        store = next;
    }

    void disconnect(int id) {
        store.faults().disconnect(coordinations.get(id - 1));
    }

    /** Cuts brokers off from the coordination store, and waits until their sessions have expired. */
    void fence(int... ids) {
        IntStream.of(ids).forEach(this::disconnect);
        await(
                "fencing",
                () -> IntStream.of(ids).noneMatch(id -> broker(id).state().isRunning()));
    }

    void heal(int... ids) {
        IntStream.of(ids).forEach(id -> store.faults().heal(coordinations.get(id - 1)));
        await(
                "the registrations",
                () -> IntStream.of(ids).allMatch(id -> broker(id).state().isRunning()));
    }

    Coordination coordination(int id) {
        return coordinations.get(id - 1);
    }

    Broker broker(int id) {
        return brokers.get(id - 1);
    }

    /** Returns a native client with all rights, embedded in broker 1. */
    Client client() {
        if (client == null) {
            client = broker(1).client();
        }
        return client;
    }

    String bootstrap() {
        return String.join(
                ",",
                brokers.stream()
                        .flatMap(broker -> broker.kafkaAddress().stream())
                        .toList());
    }

    /** Returns a Kafka client's configuration with these keys and values. */
    Map<String, Object> properties(Object... pairs) {
        Map<String, Object> properties = new HashMap<>(Map.of("bootstrap.servers", bootstrap()));
        for (int i = 0; i < pairs.length; i += 2) {
            properties.put((String) pairs[i], pairs[i + 1]);
        }
        return properties;
    }

    KafkaSocket connect(int id) {
        return new KafkaSocket(broker(id).kafkaAddress().orElseThrow());
    }

    static long rejections(Broker broker, String budget) {
        return broker.metrics().stream()
                .filter(metric -> metric.name().equals("memory.rejections"))
                .filter(metric -> metric.labels().containsValue(budget))
                .mapToLong(Metric::value)
                .sum();
    }

    static void await(String what, BooleanSupplier condition) {
        TestDeadline.await(what, condition);
    }

    @Override
    public void close() {
        brokers.forEach(Broker::abort);
        coordinations.forEach(Coordination::close);
        store.close();
        CloseHelper.closeAll(reservations);
    }
}
