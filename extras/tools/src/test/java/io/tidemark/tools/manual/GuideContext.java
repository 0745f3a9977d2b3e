package io.tidemark.tools.manual;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Await;
import io.tidemark.junit.TidemarkCluster;
import io.tidemark.log.Log;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.agrona.CloseHelper;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * The application around one example of the manual: its files, its servers on loopback, and the methods that examples
 * and their scripts call. Nothing is shared between examples. Any thread may call {@link #process}.
 */
public abstract class GuideContext implements AutoCloseable {
    /** The values in the example's log, and in partition 0 of the topic {@code orders}. */
    public static final List<String> ORDERS = List.of("pears", "plums", "figs");

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Path root;
    private TidemarkCluster cluster;

    /** Replaces {@code System.out}. */
    public final PrintStream out = new PrintStream(printed, true, UTF_8);

    /** The arguments of each call of {@link #process}, as text. */
    public final List<String> processed = new CopyOnWriteArrayList<>();

    protected GuideContext(Path root) {
        this.root = root;
    }

    /** Runs the example and its checks. */
    public abstract void run() throws Exception;

    public void process(Object... values) {
        processed.add(Arrays.stream(values).map(GuideContext::text).collect(Collectors.joining(" ")));
    }

    /** Ends an example's loop once it has processed as many records as there are orders. */
    public boolean running() {
        return processed.size() < ORDERS.size() && !Thread.currentThread().isInterrupted();
    }

    /** Waits for the first call of {@link #process}. */
    public void awaitProcessed() {
        await(() -> !processed.isEmpty());
    }

    /** Waits for as many calls of {@link #process} as there are values, and compares them. */
    public void assertProcessed(String... expected) {
        await(() -> processed.size() >= expected.length);
        assertEquals(List.of(expected), processed);
    }

    public void await(BooleanSupplier condition) {
        Await.until(() -> "the script's condition; processed=" + processed, condition);
    }

    public List<String> printed() {
        return printed.toString(UTF_8).lines().toList();
    }

    /** Replaces {@code Path.of}, so that a relative path is in the example's directory. */
    public Path file(String name) {
        return root.resolve(name);
    }

    /** Closes the value after the example, if it can be closed. */
    public <T> T own(T value) {
        if (value instanceof AutoCloseable resource) {
            resources.push(resource);
        }
        return value;
    }

    /** Appends the orders, and closes the log after the example. */
    public Log withOrders(Log log) {
        own(log);
        ORDERS.forEach(order -> log.append(bytes("customer-7"), bytes(order)));
        log.flush();
        return log;
    }

    /** Writes a log with the orders, and with a further record at an offset that salvage then removes. */
    public Path salvagedOrders(Path dir, int lostOffset) throws IOException {
        List<String> values = new ArrayList<>(ORDERS);
        values.add(lostOffset, "kiwis");
        try (Log log = Log.open(dir)) {
            values.forEach(value -> log.append(bytes(value)));
        }
        Path segment = dir.resolve("log-0/00000000000000000000.log");
        Files.writeString(segment, Files.readString(segment, ISO_8859_1).replace("kiwis", "kiwiz"), ISO_8859_1);
        assertEquals(1, Log.salvage(dir).lostOffsets());
        return dir;
    }

    /** Returns the cluster, which has one broker unless the script has asked for more. */
    public TidemarkCluster cluster() {
        return cluster == null ? cluster(1) : cluster;
    }

    /** Starts the cluster, with three partitions of {@code orders}. */
    public TidemarkCluster cluster(int brokers) {
        cluster = own(TidemarkCluster.builder().brokers(brokers).build()).start();
        createOrders(cluster.client());
        return cluster;
    }

    public void createOrders(Client client) {
        client.admin().createTopic(NewTopic.builder("orders").partitions(3).build());
        try (Producer producer = client.producer()) {
            ORDERS.forEach(order -> producer.send("orders", 0, bytes("customer-7"), bytes(order))
                    .join());
        }
    }

    public void createTopic(String name) {
        cluster()
                .client()
                .admin()
                .createTopic(NewTopic.builder(name).partitions(1).build());
    }

    /** Returns the settings of a single broker outside the cluster. */
    public BrokerConfig.Builder singleBroker() {
        return BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(file("broker"))
                .coordination("local:")
                .lanes(1)
                .reserveBytes(0);
    }

    /** Starts a broker that has the topic {@code orders}. */
    public Broker start(BrokerConfig.Builder builder) {
        Broker broker = own(Broker.start(builder.build()));
        createOrders(own(broker.client()));
        return broker;
    }

    /** Starts a ZooKeeper server and returns its URI. */
    public String zooKeeper() throws IOException, InterruptedException {
        var data = Files.createDirectories(file("zookeeper")).toFile();
        var server = ServerCnxnFactory.createFactory(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100);
        resources.push(server::shutdown);
        server.startup(new ZooKeeperServer(data, data, 1000));
        return "zk://127.0.0.1:" + server.getLocalPort() + "/tidemark";
    }

    /** Waits for that many committed records in a topic of the cluster. */
    public List<ConsumedRecord> read(String topic, int count) {
        var config = ConsumerConfig.builder().isolationLevel(IsolationLevel.READ_COMMITTED);
        try (Consumer consumer = cluster().client().consumer(config.build())) {
            consumer.assign(topic);
            return poll(consumer, count);
        }
    }

    public List<ConsumedRecord> poll(Consumer consumer, int count) {
        List<ConsumedRecord> records = new ArrayList<>();
        await(() -> {
            records.addAll(consumer.poll(Duration.ofMillis(100)));
            return records.size() >= count;
        });
        return records;
    }

    /** Replaces the first call of a method, to reach an example's handling of a failure that is slow to cause. */
    public static <T> T interceptOnce(Class<T> type, T real, String name, Function<Object[], Object> replacement) {
        var isFirst = new AtomicBoolean(true);
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, args) -> {
            try {
                boolean isReplaced = method.getName().equals(name) && isFirst.getAndSet(false);
                return isReplaced ? replacement.apply(args) : method.invoke(real, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    /** Runs an example that is a JUnit test. */
    public static void runTests(Class<?> type) {
        var listener = new SummaryGeneratingListener();
        var config = LauncherConfig.builder()
                .enableLauncherSessionListenerAutoRegistration(false)
                .enableTestExecutionListenerAutoRegistration(false)
                .enablePostDiscoveryFilterAutoRegistration(false);
        var request = LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(type))
                .filters(EngineFilter.includeEngines("junit-jupiter"))
                .enableImplicitConfigurationParameters(false);
        LauncherFactory.create(config.build()).execute(request.build(), listener);
        for (var failure : listener.getSummary().getFailures()) {
            throw new AssertionError(failure.getTestIdentifier().getDisplayName(), failure.getException());
        }
        assertTrue(listener.getSummary().getTestsSucceededCount() > 0, "no test ran");
    }

    public static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    public static String text(Object value) {
        if (value instanceof ConsumedRecord record) {
            return text(record.value());
        }
        return value instanceof byte[] bytes ? new String(bytes, UTF_8) : String.valueOf(value);
    }

    public static List<String> texts(List<?> values) {
        return values.stream().map(GuideContext::text).toList();
    }

    @Override
    public void close() {
        CloseHelper.closeAll(resources);
    }
}
