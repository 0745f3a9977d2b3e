package io.tidemark.jdbc;

import static io.tidemark.jdbc.DatabaseCase.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Three {@link Shop} processes on three brokers, with SIGKILL and SIGSTOP after chosen steps. */
@Tag("slow")
class OutboxFaultTest {
    /** The first needs the fencing, the second the receipt, and the third the inbox. */
    private static final List<String> FAULTS = List.of(
            "STOP read",
            "KILL commitTransaction",
            "KILL inbox.commit",
            "STOP inbox.handler",
            "STOP broker",
            "KILL broker",
            "STOP database",
            "KILL database");

    private static final List<String> STEPS = List.of(
            "committed",
            "read",
            "beginTransaction",
            "flush",
            "sendOffsets",
            "commitTransaction",
            "delete",
            "inbox.handler",
            "inbox.commit",
            "broker",
            "database");

    @TempDir
    Path directory;

    private final List<Process> shops = new ArrayList<>();
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final PGSimpleDataSource source = new PGSimpleDataSource();
    private LocalPostgres postgres;
    private String address;
    private Client client;
    private Admin admin;
    private Process broker;

    /** The broker that gets signals. */
    static final class BrokerProcess {
        private BrokerProcess() {}

        public static void main(String[] arguments) {
            start(3, Path.of(arguments[0]), arguments[1]);
            Processes.awaitParentExit(System.in);
            Runtime.getRuntime().halt(0);
        }

        static Broker start(int id, Path directory, String coordination) {
            return Broker.start(BrokerConfig.builder()
                    .brokerId(id)
                    .dataDirectory(directory.resolve("broker-" + id))
                    .coordination(coordination)
                    .lanes(1)
                    .sessionTtl(Duration.ofSeconds(2))
                    .build());
        }
    }

    @BeforeEach
    void start() throws IOException {
        postgres = Sql.startServer(directory);
        opened.push(postgres);
        source.setUrl("jdbc:postgresql://127.0.0.1:" + postgres.port() + "/tidemark?user=tidemark");
        sql("CREATE TABLE open AS SELECT 1; CREATE TABLE orders (id serial);"
                + " CREATE TABLE bills (number serial, id int, customer text)");
        startBroker();
        opened.push(BrokerProcess.start(2, directory, postgres.uri("c"))::abort);
        Broker first = BrokerProcess.start(1, directory, postgres.uri("c"));
        opened.push(first::abort);
        address = first.address();
        client = first.client();
        admin = client.admin();
        await(3, () -> admin.describeCluster().brokers().size());
        admin.createTopic(Shop.ORDERS.name(), 3, 3);
        for (int i = 0; i < 3; i++) {
            startShop();
        }
        await(List.of("t"), () -> sql("SELECT count(DISTINCT customer) = 6 FROM bills"));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    @Test
    void shouldBillEachCommittedOrderOnce() throws Exception {
        survive(Boolean.getBoolean("tidemark.long") ? FAULTS : List.of("KILL commitTransaction", "KILL inbox.commit"));
    }

    @Tag("long")
    @ParameterizedTest
    @ValueSource(strings = {"KILL", "STOP", "KILL", "STOP"})
    void shouldBillOnceAfterASignalAtEveryStep(String signal) throws Exception {
        List<String> steps = new ArrayList<>(STEPS);
        Collections.shuffle(steps, new Random(TestSeed.get()));
        survive(steps.stream().map(step -> signal + " " + step).toList());
    }

    private void survive(List<String> faults) throws Exception {
        for (String fault : faults) {
            System.out.println(fault);
            inject(fault);
            awaitRelay();
        }
        // This waits for the open orders, and ends the others.
        sql("TRUNCATE open");
        await(List.of(), () -> sql("SELECT id FROM tidemark_outbox"));
        await(List.of(), () -> sql("SELECT id FROM orders EXCEPT SELECT id FROM bills"));

        assertEquals(
                List.of(), sql("SELECT id FROM bills EXCEPT ALL SELECT id FROM orders"), "repeated or rolled back");
        assertEquals(
                List.of(),
                sql("SELECT id FROM (SELECT id, lag(id) OVER (PARTITION BY customer ORDER BY number) FROM bills) b"
                        + " WHERE id < lag"),
                "out of order");
        // The inbox would hide a repeated record.
        List<String> published = DatabaseCase.values(client, Shop.ORDERS.name());
        assertEquals(Set.copyOf(published).size(), published.size(), "published twice");
    }

    private void inject(String fault) throws Exception {
        switch (fault) {
            case "KILL database" -> {
                postgres.stop(/* isCrash= */ true);
                postgres.start();
            }
            case "STOP database" -> freezeDatabase();
            case "KILL broker", "STOP broker" -> {
                await(3, () -> admin.describeCluster().brokers().size());
                Shop.signal(fault.substring(0, 4), Stream.of(broker.toHandle()));
                awaitRelay();
                if (fault.startsWith("STOP")) {
                    Shop.signal("CONT", Stream.of(broker.toHandle()));
                } else {
                    broker.waitFor();
                    startBroker();
                }
            }
            default -> signalShop(fault);
        }
    }

    private void signalShop(String fault) throws Exception {
        Files.createFile(directory.resolve(fault));
        if (fault.endsWith("committed")) {
            // Only a new relay takes this step, and only the relay reads.
            signalShop("KILL read");
        }
        Predicate<Process> isHit = shop -> Files.exists(Shop.hit(directory, fault, shop.pid()));
        await(true, () -> shops.stream().anyMatch(isHit));
        Process victim = shops.stream().filter(isHit).findFirst().orElseThrow();
        Files.delete(Shop.hit(directory, fault, victim.pid()));
        if (fault.startsWith("KILL")) {
            shops.remove(victim);
            startShop();
        } else {
            await(
                    false,
                    () -> admin.describeConsumerGroup("billing")
                            .members()
                            .toString()
                            .contains("shop-" + victim.pid() + "-"));
            awaitRelay();
            Shop.signal("CONT", Stream.of(victim.toHandle()));
        }
    }

    /** Lasts until a login has timed out. */
    private void freezeDatabase() throws Exception {
        String pid =
                Files.readAllLines(postgres.data().resolve("postmaster.pid")).get(0);
        ProcessHandle server = ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
        Shop.signal("STOP", Stream.concat(Stream.of(server), server.children()));
        try {
            source.setLoginTimeout(Boolean.getBoolean("tidemark.long") ? 17 : 1);
            source.setSslMode("disable");
            assertThrows(SQLException.class, source::getConnection);
        } finally {
            source.setLoginTimeout(0);
            Shop.signal("CONT", Stream.concat(Stream.of(server), server.children()));
        }
    }

    /** Waits until a relay has published orders that were taken after this call. */
    private void awaitRelay() {
        try (HikariDataSource pool = Sql.pool(postgres.port(), "public")) {
            String next =
                    Sql.run(pool, "SELECT last_value + 10 FROM orders_id_seq").get(0);
            String published = "SELECT count(*) > 0 FROM orders WHERE id > " + next
                    + " AND id::text::bytea NOT IN (SELECT value FROM tidemark_outbox)";
            await(List.of("t"), () -> Sql.run(pool, published));
        }
    }

    private void startBroker() throws IOException {
        broker = launch(BrokerProcess.class, directory.toString(), postgres.uri("c"));
    }

    private void startShop() throws IOException {
        shops.add(launch(Shop.class, directory.toString(), Integer.toString(postgres.port()), address));
    }

    private Process launch(Class<?> main, String... arguments) throws IOException {
        List<String> options = List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");
        Process process =
                Processes.start(Processes.java(options, main.getName(), arguments), directory.resolve("processes.log"));
        opened.push(() -> process.destroyForcibly().waitFor());
        return process;
    }

    private List<String> sql(String statement) {
        return Sql.run(source, statement);
    }
}
