package io.tidemark.tools.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.testing.OptionalProgram;
import io.tidemark.testing.TestDeadline;
import io.tidemark.tools.CommandRun;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.TemporaryChange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Broker processes under load on PostgreSQL. Every record is checked at the end. */
@Timeout(600)
@Tag("slow")
class PostgresClusterTest {
    private static final Duration WAIT = TestDeadline.DEADLINE;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path root;

    private final Map<Integer, Server> brokers = new TreeMap<>();
    private Launcher launcher;
    private LocalPostgres primary;
    private LocalPostgres standby;
    private String uri;
    private Client client;
    private CheckedLoad load;

    @BeforeEach
    void createPrimary() throws IOException {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        launcher = Launcher.of(root, Tidemark.class, "-Xmx128m");
        primary = new LocalPostgres(root.resolve("primary"), Ports.findFree()).create();
        standby = new LocalPostgres(root.resolve("standby"), Ports.findFree());
        uri = LocalPostgres.uri("shop", Stream.of(standby.port(), primary.port()));
        Files.writeString(
                primary.data().resolve("pg_hba.conf"),
                "host all all 127.0.0.1/32 trust\nhost replication all 127.0.0.1/32 trust\n");
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : Arrays.asList(load, client, launcher, primary, standby)) {
            if (each != null) {
                each.close();
            }
        }
    }

    @Test
    @Tag("long")
    void shouldContinueWithEitherOfTwoBrokers() {
        primary.start();
        startCluster(2, 1);
        for (int id : List.of(1, 2)) {
            brokers.get(id).kill();
            awaitAcknowledgements();
            restart(id);
            awaitHealthy();
        }
        assertEquals(
                "2",
                sql(
                        primary,
                        "SELECT max(n) FROM (SELECT count(*) n FROM pg_stat_activity"
                                + " WHERE usename = 'tidemark' GROUP BY application_name) brokers"),
                "connections of a broker");
        checkRecords();
    }

    @Test
    @Tag("long")
    void shouldFollowAPromotedSynchronousStandby() throws IOException {
        startWithStandby("sync");
        startCluster(3, 2);
        brokers.get(3).kill();
        awaitAcknowledgements();

        primary.close();
        sql(standby, "SELECT pg_promote()");

        restart(3);
        awaitHealthy();
        brokers.get(1).kill();
        awaitAcknowledgements();
        checkRecords();
    }

    /** With min ISR 1, the broker that missed the lost commits could lead alone, and reuse acknowledged offsets. */
    @Test
    @Tag("long")
    void shouldRepairThePromotedStandbyThatLacksCommitsWhenBothBrokersRun() throws IOException {
        startWithStandby("async");
        startCluster(2, 1);
        // Paused, so that it writes no checkpoint that the standby lacks. If it had records that broker 1 lacks, the
        // repair would need consent (R39).
        TemporaryChange pause = load.whileIdle(brokers.get(2).process()::pause);
        String written = sql(primary, "SELECT pg_current_wal_lsn()");
        await(
                "the standby",
                () -> sql(standby, "SELECT pg_last_wal_replay_lsn() >= '" + written + "'")
                        .equals("t"));
        standby.stop(/* isCrash= */ false);
        brokers.get(2).kill();
        pause.close();
        awaitAcknowledgements();

        primary.close();
        sql(standby.start(), "SELECT pg_promote()");

        await("the repair", () -> brokers.get(1).process().tail().contains("the repair waits for brokers [2]"));
        brokers.get(2).start();
        awaitHealthy();
        checkRecords();
    }

    private void startWithStandby(String mode) throws IOException {
        try (Stream<Path> files = Files.walk(primary.data())) {
            for (Path file : files.toList()) {
                Files.copy(
                        file,
                        standby.data().resolve(primary.data().relativize(file)),
                        StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
        Files.createFile(standby.data().resolve("standby.signal"));
        Files.writeString(
                standby.data().resolve("postgresql.auto.conf"),
                "primary_conninfo = 'host=127.0.0.1 user=postgres port=" + primary.port() + "'\n");
        Files.writeString(
                primary.data().resolve("postgresql.auto.conf"),
                "synchronous_commit = off\n" + (mode.equals("sync") ? "synchronous_standby_names = '*'\n" : ""));
        primary.start();
        standby.start();
        await(
                "replication",
                () -> sql(primary, "SELECT concat(max(sync_state)) FROM pg_stat_replication")
                        .equals(mode));
    }

    private static String sql(LocalPostgres server, String query) {
        String url = "jdbc:postgresql://127.0.0.1:" + server.port() + "/tidemark?user=postgres";
        try (Connection connection = DriverManager.getConnection(url);
                ResultSet row = connection.createStatement().executeQuery(query)) {
            assertTrue(row.next());
            return row.getString(1);
        } catch (SQLException failed) {
            throw new AssertionError(query, failed);
        }
    }

    private Path data(int id) {
        return launcher.home(Launcher.brokerName(id));
    }

    private void startCluster(int count, int minIsr) {
        Map<Integer, Integer> ports = Ports.forBrokers(count);
        List<String> command = List.of("broker", "--set=min.isr=" + minIsr);
        ports.forEach((id, port) -> brokers.put(id, launcher.broker(id, data(id), uri, port, command)));
        brokers.values().forEach(Server::start);
        brokers.values().forEach(broker -> broker.awaitReady(WAIT));
        client = Client.connect(
                ports.values().stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(",")));
        await("all brokers", () -> client.admin().describeCluster().brokers().size() == count);
        load = new CheckedLoad(client, count);
        load.start(300);
        awaitAcknowledgements();
    }

    private void restart(int id) {
        brokers.get(id).start();
        brokers.get(id).awaitReady(WAIT);
    }

    private void awaitHealthy() {
        awaitAcknowledgements();
        await(
                "full ISRs",
                () -> CommandRun.of("cluster", "describe", "--check", "--coordination", uri)
                                .exitCode()
                        == 0);
    }

    /** Waits until each partition of the load has acknowledged further records. */
    private void awaitAcknowledgements() {
        // The replies that are on their way now may be from before a fault, so wait twice.
        for (int round = 0; round < 2; round++) {
            long sinceNs = Machine.nanoTime();
            await("acknowledgements", () -> load.gaps().allAcknowledgedSince(sinceNs));
        }
    }

    private void await(String what, BooleanSupplier condition) {
        Machine.await(what, WAIT, condition, () -> "see the logs in " + root);
    }

    private void checkRecords() {
        assertEquals(List.of(), load.finish().examples());
    }
}
