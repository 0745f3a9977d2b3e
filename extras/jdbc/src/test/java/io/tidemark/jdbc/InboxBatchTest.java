package io.tidemark.jdbc;

import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.OutboxId;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordPosition;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.ServiceProcess;
import io.tidemark.coordination.TcpProxy;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class InboxBatchTest extends DatabaseCase {
    private Inbox inbox;

    @BeforeEach
    void open() throws SQLException {
        inbox = closing(Inbox.open(pool));
    }

    private ConsumedRecord plain(long offset) {
        return new ConsumedRecord(new RecordPosition(name, 0, offset), 7, null, null, List.of());
    }

    private ConsumedRecord withId(long offset, long id) {
        ProducerRecord sent = topic.record("k", "v");
        return new ConsumedRecord(
                new RecordPosition(name, 0, offset),
                7,
                sent.key(),
                sent.value(),
                List.of(new OutboxId(new UUID(Long.MIN_VALUE, id)).toHeader(sent)));
    }

    private Connection connect(int port, String parameters, int isolation) throws SQLException {
        HikariDataSource source = closing(new HikariDataSource());
        source.setJdbcUrl("jdbc:postgresql://127.0.0.1:" + port + "/tidemark?user=tidemark&" + parameters);
        source.setMaximumPoolSize(1);
        Connection connection = closing(source.getConnection());
        connection.setTransactionIsolation(isolation);
        connection.setAutoCommit(false);
        return connection;
    }

    private boolean[] apply(Connection connection, List<ConsumedRecord> batch) throws SQLException {
        boolean[] isNew = inbox.addAll(connection, name, batch);
        inbox.verify(connection, name, batch.get(0));
        connection.commit();
        return isNew;
    }

    /** Repeats its batches until the driver and the server have prepared the statement. */
    private void assertFindsTheNewRecords(Connection connection) throws SQLException {
        for (int at = 0; at < 60; at += 10) {
            // Release 0.7 has stored only the origin of a record with an id, and 0.9 of one without.
            sql("INSERT INTO tidemark_inbox SELECT '%1$s', '%1$s', 0, n, 7, now() FROM generate_series(%2$d, %3$d) n"
                    .formatted(name, at + 2, at + 3));
            assertArrayEquals(new boolean[] {true, true}, apply(connection, List.of(plain(at), withId(at + 1, at))));
            List<ConsumedRecord> batch = List.of(
                    plain(at + 5),
                    plain(at),
                    withId(at + 6, at),
                    withId(at + 2, at + 1),
                    withId(at + 8, at + 2),
                    plain(at + 5),
                    withId(at + 7, at + 2),
                    withId(at + 5, at + 3),
                    withId(at + 4, at + 4),
                    plain(at + 4),
                    plain(at + 3));
            assertArrayEquals(
                    new boolean[] {true, false, false, false, true, false, false, true, true, true, false},
                    apply(connection, batch));
            assertArrayEquals(new boolean[batch.size()], apply(connection, batch));
        }
        assertArrayEquals(new boolean[0], inbox.addAll(connection, name, List.of()));
    }

    @ParameterizedTest
    @ValueSource(ints = {TRANSACTION_READ_COMMITTED, TRANSACTION_REPEATABLE_READ, TRANSACTION_SERIALIZABLE})
    void shouldFindTheNewRecordsAsSingleCallsWould(int isolation) throws SQLException {
        assertFindsTheNewRecords(connect(postgres.port(), "", isolation));
    }

    @ParameterizedTest
    @ValueSource(strings = {"reWriteBatchedInserts=true", "preferQueryMode=simple", "autosave=always"})
    void shouldFindThemWithOtherSettingsOfTheDriver(String parameter) throws SQLException {
        assertFindsTheNewRecords(connect(postgres.port(), parameter, TRANSACTION_SERIALIZABLE));
    }

    @Test
    void shouldFindThemBehindPgBouncerInTransactionMode(@TempDir Path directory) throws IOException, SQLException {
        // Debian installs it outside the PATH of ordinary users.
        Path debian = Path.of("/usr/sbin/pgbouncer");
        Path program = OptionalProgram.require(
                Files.exists(debian) ? debian.toString() : "pgbouncer",
                "install it (Debian: apt-get install pgbouncer)");
        int port = Ports.findFree();
        // It resets the session after each transaction, as if the next one had another server connection.
        Path file = Files.writeString(directory.resolve("pgbouncer.ini"), """
                [databases]
                tidemark = host=127.0.0.1 port=%d user=tidemark
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = %d
                unix_socket_dir =
                auth_type = any
                pool_mode = transaction
                server_reset_query_always = 1
                ignore_startup_parameters = extra_float_digits
                %s
                """.formatted(
                        postgres.port(), port, System.getProperty("user.name").equals("root") ? "user = nobody" : ""));
        ServiceProcess pooler =
                closing(new ServiceProcess(List.of(program.toString(), file.toString()), directory.resolve("log")));
        pooler.start();
        assertTrue(pooler.awaitServing(() -> pooler.logText().contains("process up")), pooler::logText);
        assertFindsTheNewRecords(connect(port, "prepareThreshold=0", TRANSACTION_READ_COMMITTED));
    }

    @ParameterizedTest
    @ValueSource(ints = {TRANSACTION_READ_COMMITTED, TRANSACTION_SERIALIZABLE})
    void shouldTakeTheSameRoundTripsForABatchOfAnySize(int isolation) throws SQLException {
        TcpProxy proxy = closing(TcpProxy.to(postgres.port()));
        Connection connection = connect(proxy.port(), "defaultRowFetchSize=2", isolation);
        int first = 0;
        for (int size : List.of(1, 100, 1000, 100, 1, 10_000, 100, 100)) {
            List<ConsumedRecord> batch = IntStream.range(first, first + size)
                    .mapToObj(i -> i % 2 == 0 ? withId(i, i) : plain(i))
                    .toList();
            first += 10_000;
            Sql.run(connection, "SELECT 'the transaction has begun'");
            long before = proxy.roundTrips();
            boolean[] isNew = inbox.addAll(connection, name, batch);
            assertEquals(isolation == TRANSACTION_SERIALIZABLE ? 5 : 1, proxy.roundTrips() - before, "size=" + size);
            assertEquals(size, count(isNew));
            connection.commit();
        }
    }

    private static long count(boolean[] isNew) {
        return IntStream.range(0, isNew.length).filter(i -> isNew[i]).count();
    }

    // In their own orders, both would insert half of the rows, wait in the middle, and then wait for each other.
    @Test
    void shouldNotDeadlockOnBatchesInOppositeOrders() throws Exception {
        List<ConsumedRecord> forward =
                IntStream.range(0, 101).mapToObj(i -> withId(i, i)).toList();
        List<ConsumedRecord> backward = new ArrayList<>(forward);
        Collections.reverse(backward);
        Connection blocker = connect(postgres.port(), "", TRANSACTION_READ_COMMITTED);
        assertTrue(inbox.add(blocker, name, forward.get(50)));
        ExecutorService threads = Executors.newFixedThreadPool(2);
        closing(threads::shutdownNow);
        List<Future<boolean[]>> results = new ArrayList<>();
        for (List<ConsumedRecord> batch : List.of(forward, backward)) {
            Connection connection = connect(postgres.port(), "", TRANSACTION_READ_COMMITTED);
            results.add(threads.submit(() -> apply(connection, batch)));
        }
        await(List.of("2"), () -> sql("SELECT count(*) FROM pg_locks WHERE NOT granted"));
        blocker.rollback();
        long applied = 0;
        for (Future<boolean[]> result : results) {
            applied += count(result.get(Await.DEADLINE.toSeconds(), TimeUnit.SECONDS));
        }
        assertEquals(forward.size(), applied);
    }
}
