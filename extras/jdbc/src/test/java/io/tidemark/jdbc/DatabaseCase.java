package io.tidemark.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.fixture.LocalBrokers;
import io.tidemark.log.thread.Runner;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** One broker and one server for a test class, and a schema and a topic for each test. */
abstract class DatabaseCase {
    private static final AtomicInteger NAMES = new AtomicInteger();

    static LocalPostgres postgres;
    static LocalBrokers brokers;
    static Client client;

    final String name = "t" + NAMES.incrementAndGet();
    final Topic<String> topic = Topic.of(name, ValueCodec.utf8());
    private final Deque<AutoCloseable> opened = new ConcurrentLinkedDeque<>();
    HikariDataSource pool;

    @BeforeAll
    static void startServers(@TempDir Path directory) {
        postgres = Sql.startServer(directory);
        brokers = new LocalBrokers(directory);
        client = Client.connect(startBroker(brokers, 1).address());
    }

    static Broker startBroker(LocalBrokers cluster, int id) {
        return cluster.start(
                cluster.config(id)
                        .lanes(1)
                        .defaultReplicationFactor(1)
                        .minIsr(1)
                        .build(),
                CoordinationConfig.builder());
    }

    @AfterAll
    static void stopServers() {
        if (postgres != null) {
            postgres.close();
            client.close();
            brokers.close();
        }
    }

    @BeforeEach
    void createSchemaAndTopic() {
        pool = schema("A b?" + name);
        client.admin().createTopic(name, 1, 1);
    }

    /** Returns a pool with the least convenient settings. */
    HikariDataSource schema(String schema) {
        HikariDataSource source = closing(Sql.pool(postgres.port(), schema));
        source.setMaximumPoolSize(1);
        source.setAutoCommit(false);
        source.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
        source.addDataSourceProperty("defaultRowFetchSize", "2");
        Sql.run(source, "CREATE SCHEMA IF NOT EXISTS \"" + schema + "\"");
        return source;
    }

    /** Returns the warnings and errors that any outbox logs from now on. */
    List<String> outboxLog() {
        List<String> lines = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                lines.add(event.getFormattedMessage());
            }
        };
        Logger logger = (Logger) LoggerFactory.getLogger(Outbox.class.getPackageName());
        logger.setLevel(Level.WARN);
        appender.start();
        logger.addAppender(appender);
        closing(() -> {
            logger.detachAppender(appender);
            logger.setLevel(null);
        });
        return lines;
    }

    <T extends AutoCloseable> T closing(T resource) {
        opened.push(resource);
        return resource;
    }

    @AfterEach
    void closeAndFindNoThread() throws Exception {
        for (AutoCloseable resource : opened) {
            resource.close();
        }
        assertNoThread();
    }

    static void assertNoThread() {
        Stream<String> threads = Thread.getAllStackTraces().keySet().stream().map(Thread::getName);
        assertEquals(
                List.of(),
                threads.filter(thread -> thread.matches("tidemark-(in|out)box.*"))
                        .toList());
    }

    List<String> sql(String statement) {
        return Sql.run(pool, statement);
    }

    static void send(Outbox outbox, DataSource source, ProducerRecord... records) throws SQLException {
        try (Connection connection = source.getConnection()) {
            connection.setAutoCommit(false);
            for (ProducerRecord record : records) {
                outbox.send(connection, record);
            }
            connection.commit();
        }
    }

    /** Inserts a row without headers, as release 0.7 does. */
    void sendAsEarlierRelease(String value) {
        sql("INSERT INTO tidemark_outbox (name, topic, key, value, headers) VALUES ('%1$s', '%1$s', 'k', '%2$s', '')"
                .formatted(name, value));
    }

    void awaitRows(String... ids) {
        await(List.of(ids), () -> sql("SELECT id FROM tidemark_outbox ORDER BY id"));
    }

    static <T> void await(T expected, Supplier<T> actual) {
        Await.until(() -> expected + ", but was " + actual.get(), () -> expected.equals(actual.get()), Runner::pause);
    }

    /** Returns a topic's committed records. */
    static List<ConsumedRecord> records(String topic) {
        return records(client, topic);
    }

    static List<ConsumedRecord> records(Client cluster, String topic) {
        ConsumerConfig config = ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .build();
        try (Consumer consumer = cluster.consumer(config)) {
            consumer.assign(topic);
            List<ConsumedRecord> records = new ArrayList<>();
            consumer.readBarrier(consumer.assignment())
                    .forEach((partition, end) -> Await.until(
                            partition::toString,
                            () -> consumer.position(partition) >= end,
                            () -> records.addAll(consumer.poll(Duration.ofMillis(10)))));
            return records;
        }
    }

    static List<String> values(String topic) {
        return values(client, topic);
    }

    static List<String> values(Client cluster, String topic) {
        return records(cluster, topic).stream()
                .map(record -> new String(record.value(), 0, Math.min(8, record.value().length), UTF_8))
                .toList();
    }
}
