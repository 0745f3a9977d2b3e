package io.tidemark.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.client.Client;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.fixture.LocalBrokers;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Instances of two clusters share a database. The database names the first cluster. */
@Tag("slow")
class OutboxClustersTest extends DatabaseCase {
    private static final Duration LEASE = Duration.ofSeconds(2);

    private static LocalBrokers otherBrokers;
    private static Client other;

    private final CompletableFuture<String> address = new CompletableFuture<>();
    private Outbox first;

    @BeforeAll
    static void startOtherCluster(@TempDir Path directory) {
        otherBrokers = new LocalBrokers(directory);
        other = Client.connect(startBroker(otherBrokers, 1).address());
    }

    @AfterAll
    static void stopOtherCluster() {
        if (other != null) {
            other.close();
            otherBrokers.close();
        }
    }

    /** The driver's simple mode sends parameters without types, so these tests also check every statement's casts. */
    @BeforeEach
    void startFirst() throws SQLException {
        other.admin().createTopic(name, 1, 1);
        HikariDataSource simple = closing(Sql.pool(postgres.port(), pool.getSchema()));
        simple.addDataSourceProperty("preferQueryMode", "simple");
        pool = simple;
        first = relay(Outbox.builder(pool, name), client);
    }

    private Outbox relay(Outbox.Builder builder, Client cluster) throws SQLException {
        Outbox outbox = closing(builder.start(cluster));
        await(true, () -> outbox.status().isRelay());
        return outbox;
    }

    /** Returns an instance that has known the other cluster, and no longer publishes. */
    private Outbox stoppedInOtherCluster() throws SQLException {
        Outbox outbox = relay(Outbox.builder(pool, name), other);
        outbox.close();
        return outbox;
    }

    private Outbox unconnected() throws SQLException {
        return closing(Outbox.builder(pool, name).takeover(LEASE).start(() -> Client.connect(address.getNow(""))));
    }

    private static String idOf(Client cluster) {
        return cluster.admin().describeCluster().clusterId();
    }

    private static void awaitOthers(Outbox outbox, String... clustersAndRows) {
        await(
                List.of(clustersAndRows),
                () -> outbox.otherClusters().stream()
                        .map(rows -> rows.clusterId() + " " + rows.rows())
                        .toList());
    }

    @Test
    void shouldPublishEachRowInItsWritersCluster() throws SQLException {
        Outbox second = relay(Outbox.builder(pool, name), other);
        send(first, pool, topic.record("k", "a"));
        send(second, pool, topic.record("k", "b"));
        sendAsEarlierRelease("old");
        awaitRows();

        sql("TRUNCATE tidemark_outbox, tidemark_outbox_group, tidemark_inbox RESTART IDENTITY");
        send(second, pool, topic.record("k", "c"));
        send(first, pool, topic.record("k", "d"));
        awaitRows();
        assertEquals(List.of("a", "old", "d"), values(name));
        assertEquals(List.of("b", "c"), values(other, name));
    }

    @Test
    void shouldReportTheRowsOfAStoppedClusterUntilTheyAreMoved() throws SQLException {
        first.close();
        send(first, pool, topic.record("k", "a").withHeader("h", null));
        sendAsEarlierRelease("old");
        Outbox second = relay(Outbox.builder(pool, name), other);
        send(second, pool, topic.record("k", "b"));
        awaitOthers(second, idOf(client) + " 2");
        awaitRows("1", "2");
        await(Duration.ZERO, () -> second.status().oldestAge());
        assertEquals(new OutboxStatus(true, Duration.ZERO, List.of(), null), second.status());

        sql(second.otherClusters().get(0).moveStatement());
        awaitRows();
        awaitOthers(second);
        assertEquals(List.of("b", "a", "old"), values(other, name));
        assertEquals("h", records(other, name).get(1).headers().get(0).key());
    }

    @Test
    void shouldAdoptRowsInOrderWithoutTheRightToUpdate() throws SQLException {
        first.close();
        send(first, pool, topic.record("k", "a".repeat(600_000)), topic.record("k", "b".repeat(600_000)));
        sendAsEarlierRelease("c");
        send(first, pool, topic.record("k", "d"));
        sql("REVOKE UPDATE ON tidemark_outbox, tidemark_outbox_group FROM tidemark");

        List<String> log = outboxLog();
        Outbox adopting = closing(Outbox.builder(pool, name).adoptRows(true).start(other));
        send(adopting, pool, topic.record("k", "e"));
        awaitRows();
        send(first, pool, topic.record("k", "late"));
        send(adopting, pool, topic.record("k", "f"));
        awaitRows("6");
        assertEquals(List.of("aaaaaaaa", "bbbbbbbb", "c", "d", "e", "f"), values(other, name));
        assertEquals(List.of(idOf(client)), adopted(log));
    }

    private static List<String> adopted(List<String> log) {
        return log.stream()
                .filter(line -> line.contains("adopts the outbox"))
                .map(line -> line.replaceAll(".*otherClusterId=([^;]*);.*", "$1"))
                .toList();
    }

    // An empty outbox does not show that the former cluster's listeners have handled its records.
    @Test
    void shouldWarnOfEachAdoptionFromAnotherCluster() throws SQLException {
        first.close();
        List<String> log = outboxLog();
        relay(Outbox.builder(pool, name).adoptRows(true), client).close();
        assertEquals(List.of(), adopted(log));

        relay(Outbox.builder(pool, name).adoptRows(true), other).close();
        assertEquals(List.of(idOf(client)), adopted(log));

        // The database now names the other cluster, so only the row shows the first one.
        send(first, pool, topic.record("k", "late"));
        relay(Outbox.builder(pool, name).adoptRows(true), other).close();
        assertEquals(List.of(idOf(client), idOf(client)), adopted(log));
    }

    @Test
    void shouldLeaveTheRowsOfAnUnconnectedWriterForItsCluster() throws SQLException {
        first.close();
        first = relay(Outbox.builder(pool, name).takeover(LEASE), client);
        Outbox late = unconnected();
        send(late, pool, topic.record("k", "late"));
        send(first, pool, topic.record("k", "a"));
        // The key waits for longer than the lease, so that has been renewed.
        awaitRows("1");
        awaitOthers(first, " 1");
        assertNull(first.status().error());

        address.complete(otherBrokers.broker(1).address());
        awaitRows();
        assertEquals(List.of("a"), values(name));
        assertEquals(List.of("late"), values(other, name));
    }

    @Test
    void shouldKeepAKeysOrderWhileAWriterConnects() throws SQLException {
        send(unconnected(), pool, topic.record("k", "a"), topic.record(null, "b"));
        send(first, pool, topic.record("k", "c"), topic.record("other", "d"), topic.record(null, "e"));
        awaitRows("1", "2", "3");

        address.complete(brokers.broker(1).address());
        awaitRows();
        assertEquals(List.of("d", "e", "a", "b", "c"), values(name));
    }

    @Test
    void shouldNotDelayOtherKeysBehindManyRowsOfAnUnconnectedWriter() throws SQLException {
        first.close();
        first = relay(Outbox.builder(pool, name).takeover(Duration.ofMinutes(5)), client);
        send(unconnected(), pool, topic.record("k", "x".repeat(1000)));
        sql("INSERT INTO tidemark_outbox (name, topic, key, value, headers)"
                + " SELECT name, topic, n::text::bytea, value, headers"
                + " FROM tidemark_outbox, generate_series(1, 2100) n");
        send(first, pool, topic.record("2100", "held"), topic.record("other", "free"));
        await(List.of("free"), () -> values(name));
    }

    @Test
    void shouldNotDelayOthersBehindALargeRowOfAnUnconnectedWriter() throws SQLException {
        first.close();
        first = relay(Outbox.builder(pool, name).takeover(Duration.ofMinutes(5)), client);
        Topic<String> second = Topic.of(name + "b", ValueCodec.utf8());
        client.admin().createTopic(second.name(), 1, 1);
        send(unconnected(), pool, topic.record("k", "x".repeat(1 << 20)));
        send(first, pool, topic.record("k", "held"), topic.record("other", "free"), second.record("k", "free"));
        await(List.of("free"), () -> values(second.name()));
        assertEquals(List.of("free"), values(name));
    }

    @Test
    void shouldStopWaitingForAWriterWhoseFirstRowIsBehindAHeldOne() throws SQLException {
        first.close();
        first = relay(Outbox.builder(pool, name).takeover(LEASE), client);
        send(first, pool, topic.record("held", "x".repeat(2 << 20)));
        await(1, () -> first.status().held().size());
        send(unconnected(), pool, topic.record("held", "a"), topic.record("k", "b"));
        send(first, pool, topic.record("k", "c"));
        await(List.of("c"), () -> values(name));
    }

    // The writer's row must not take the place of the one row that a retry reads.
    @Test
    void shouldRetryAFailedRowBehindTheRowOfAnUnconnectedWriter() throws SQLException {
        first.close();
        first = relay(Outbox.builder(pool, name).takeover(Duration.ofMinutes(5)), client);
        send(unconnected(), pool, topic.record("k", "a"));
        send(first, pool, topic.record("held", "x".repeat(2 << 20)), topic.record("other", "free"));
        await(List.of("free"), () -> values(name));
        await(1, () -> first.status().held().size());
    }

    @Test
    void shouldKeepTheTokenUntilItsClusterIsStored() throws SQLException {
        WriterIdentity writer =
                new WriterIdentity(new GroupTable(new OutboxSql(new Database(pool, "tidemark_outbox"), name, LEASE)));
        String token = writer.tag();
        sql("REVOKE INSERT ON tidemark_outbox_group FROM tidemark");
        assertThrows(SQLException.class, () -> writer.onConnected("c"));
        assertEquals(token, writer.tag());

        sql("GRANT INSERT ON tidemark_outbox_group TO tidemark");
        writer.store();
        assertEquals("c", writer.tag());
    }

    @Test
    void shouldGiveTheRowsOfAWriterThatNeverConnectedToTheNamedCluster() throws SQLException {
        first.close();
        Outbox closed = unconnected();
        send(closed, pool, topic.record("k", "closed"));
        closed.close();
        // This one stores no lease, like a writer that is killed at once.
        Outbox killed = unconnected();
        killed.close();
        send(killed, pool, topic.record("k", "killed"));
        send(first, pool, topic.record("k", "later"));

        relay(Outbox.builder(pool, name).takeover(LEASE), other);
        relay(Outbox.builder(pool, name).takeover(LEASE), client);
        awaitRows();
        assertEquals(List.of("closed", "killed", "later"), values(name));
    }

    @Test
    void shouldStoreTheClusterOfAJobThatEndsAtOnce() throws SQLException {
        CompletableFuture<?> hasSent = new CompletableFuture<>();
        Outbox job = Outbox.builder(pool, name).start(() -> {
            hasSent.join();
            return Client.connect(otherBrokers.broker(1).address());
        });
        send(job, pool, topic.record("k", "job"));
        hasSent.complete(null);
        job.close();

        relay(Outbox.builder(pool, name), other);
        await(List.of("job"), () -> values(other, name));
    }

    @Test
    void shouldPublishBehindABacklogOfAnotherCluster() throws SQLException {
        send(stoppedInOtherCluster(), pool, topic.record("k", "other"));
        sql("INSERT INTO tidemark_outbox (name, topic, key, headers)"
                + " SELECT name, topic, key, headers FROM tidemark_outbox, generate_series(1, 110000)");
        send(first, pool, topic.record("k", "a"));
        await(List.of("a"), () -> values(name));
        awaitOthers(first, idOf(other) + " 110001");
    }

    @Test
    void shouldRaiseTheFloorOnlyAboveRowsThatAreDone() throws SQLException {
        first.close();
        Outbox second = stoppedInOtherCluster();
        OutboxSql statements = new OutboxSql(new Database(pool, "tidemark_outbox"), name, LEASE);
        ScanFloor floor = new ScanFloor(statements);
        try (Connection slow = pool.getConnection()) {
            slow.setAutoCommit(false);
            first.send(slow, topic.record("k", "late"));
            send(second, pool, topic.record("k", "other"), topic.record("k", "other"));
            assertEquals(0, raise(floor));
            slow.commit();
        }
        assertEquals(0, raise(floor));
        sql("CREATE TABLE backup AS SELECT * FROM tidemark_outbox WHERE id = 1");
        sql("DELETE FROM tidemark_outbox WHERE id = 1");
        try (Connection unrelated = pool.getConnection()) {
            unrelated.setAutoCommit(false);
            Sql.run(unrelated, "CREATE TABLE unrelated ()");
            await(3L, () -> raise(floor));
        }

        sql("INSERT INTO tidemark_outbox OVERRIDING SYSTEM VALUE TABLE backup");
        new OtherClusterCounts(statements, floor).take(idOf(client));
        assertEquals(0, floor.id());
    }

    private static long raise(ScanFloor floor) {
        try {
            floor.raise(idOf(client));
            return floor.id();
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }
}
