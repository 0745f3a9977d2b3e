package io.tidemark.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OutboxId;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.jdbc.OutboxStatus.HeldRow;
import io.tidemark.testing.Sampled;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class OutboxTest extends DatabaseCase {
    private Outbox start(DataSource source) throws SQLException {
        return closing(Outbox.builder(source, name).start(client));
    }

    private Outbox start(Steps steps) throws SQLException {
        return closing(
                Outbox.builder(steps.watch(DataSource.class, pool), name).start(steps.watch(Client.class, client)));
    }

    private static void awaitHeld(Outbox outbox, Long... ids) {
        await(
                List.of(ids),
                () -> outbox.status().held().stream().map(HeldRow::id).sorted().toList());
    }

    @Test
    void shouldPublishALateCommitButNoRollback() throws SQLException {
        Outbox outbox = start(pool);
        try (Connection slow = schema(pool.getSchema()).getConnection()) {
            outbox.send(slow, topic.record("a", "undone"));
            slow.rollback();
            Sql.run(slow, "SET LOCAL search_path = public");
            outbox.send(slow, topic.record("a", "late"));
            send(outbox, pool, topic.record("b", "early"));
            awaitRows();
            slow.commit();
        }
        outbox.close();
        assertEquals(List.of("early", "late"), values(name));
    }

    // The first relay freezes with a row that it has read, until its successor has published that row.
    @Test
    void shouldFenceARelayThatWasReplaced() throws Exception {
        sendWithoutRelay(topic.record("k", "once"));
        CompletableFuture<?> hasRead = new CompletableFuture<>();
        CompletableFuture<?> isReplaced = new CompletableFuture<>();
        CompletableFuture<?> hasTried = new CompletableFuture<>();
        Steps steps = step -> {
            if (step.equals("read") && hasRead.complete(null)) {
                isReplaced.get();
            } else if (isReplaced.isDone() && step.matches("commitTransaction|closeWithoutCommit")) {
                hasTried.complete(null);
            }
        };
        closing(Outbox.builder(steps.watch(DataSource.class, schema(pool.getSchema())), name)
                .takeover(Duration.ofSeconds(1))
                .start(steps.watch(Client.class, client)));
        await(true, hasRead::isDone);
        start(pool);
        awaitRows();

        isReplaced.complete(null);
        await(true, hasTried::isDone);
        assertEquals(List.of("once"), values(name));
    }

    // The relay fails between the commit of its batch and the deletion of the rows.
    @Test
    void shouldDeleteTheRowsOfTheLastReceipt() throws SQLException {
        sendWithoutRelay(topic.record("k", "once"));
        AtomicBoolean hasSent = new AtomicBoolean();
        AtomicBoolean hasFailed = new AtomicBoolean();
        start(step -> {
            hasSent.compareAndSet(false, step.equals("read"));
            if (hasSent.get() && step.equals("commitTransaction") && !hasFailed.getAndSet(true)) {
                throw new IllegalStateException("injected");
            }
        });
        awaitRows();
        assertTrue(hasFailed.get());
        assertEquals(List.of("once"), values(name));
    }

    private void sendWithoutRelay(ProducerRecord record) throws SQLException {
        Outbox closed = start(pool);
        closed.close();
        send(closed, pool, record);
    }

    @Test
    void shouldKeepEveryPartOfARecord() throws SQLException {
        client.admin().addPartitions(name, 3);
        ProducerRecord sent = topic.record(null, null)
                .withPartition(2)
                .withTimestamp(7)
                .withHeader("ü", new byte[] {0})
                .withHeader("ü", null)
                .withHeader("", new byte[0])
                .withHeaders(List.of(new RecordHeader(new byte[] {-1}, null)));
        OutboxId forwarded = new OutboxId(UUID.randomUUID());
        ProducerRecord copy = new DeadLetter.Origin("forwarded", 0, 0, 0)
                .addTo(sent)
                .withHeaders(List.of(forwarded.toHeader(sent), new RecordHeader(Destination.HEADER, null)));
        send(start(pool), pool, copy);
        awaitRows();

        ConsumedRecord got = records(name).get(0);
        assertEquals(
                Arrays.asList(2, 7L, null, null),
                Arrays.asList(got.partition(), got.timestamp(), got.key(), got.value()));
        assertNotEquals(forwarded, OutboxId.of(got).orElseThrow());
        assertEquals(
                List.of("ü[0]", "ünull", "[]"),
                got.headers().subList(0, 3).stream()
                        .map(header -> header.key() + Arrays.toString(header.value()))
                        .toList());
        assertEquals("[-1]", Arrays.toString(got.headers().get(3).keyBytes()));
        assertEquals(5, got.headers().size());
    }

    @Test
    void shouldRejectMisuse() throws SQLException {
        Outbox outbox = start(pool);
        assertThrows(IllegalArgumentException.class, () -> Outbox.builder(pool, "a'b"));
        assertThrows(IllegalArgumentException.class, () -> send(outbox, pool, new ProducerRecord("a b", null)));
        ProducerRecord huge = new ProducerRecord(name, new byte[(15 << 20) + 1]);
        assertThrows(IllegalArgumentException.class, () -> send(outbox, pool, huge));
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(true);
            Exception e =
                    assertThrows(IllegalStateException.class, () -> outbox.send(connection, topic.record("", "")));
            assertTrue(e.getMessage().contains("outside a database transaction"), e::toString);
        }
    }

    @Test
    void shouldPublishSparseIdsInOrder() throws SQLException {
        Outbox outbox = start(pool);
        sql("ALTER TABLE tidemark_outbox ALTER id SET INCREMENT BY 1000000000000000");
        List<String> sent = IntStream.range(0, 1000).mapToObj(Integer::toString).toList();
        send(outbox, pool, sent.stream().map(value -> topic.record("k", value)).toArray(ProducerRecord[]::new));
        awaitRows();
        assertEquals(sent, values(name));
    }

    // As after a restore, another row gets the id of one that is being published.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldSpareARowThatReusesAnId(boolean usesReceipt) throws SQLException {
        AtomicBoolean isBetween = new AtomicBoolean();
        AtomicBoolean hasReused = new AtomicBoolean();
        sendWithoutRelay(topic.record("k", "same"));
        DataSource source = schema(pool.getSchema());
        Steps steps = step -> {
            if (step.equals("read") && !hasReused.get()) {
                sql("TRUNCATE tidemark_outbox RESTART IDENTITY");
                sendAsEarlierRelease("same");
                hasReused.set(true);
                isBetween.set(true);
            } else if (step.equals("commitTransaction") && isBetween.getAndSet(false) && usesReceipt) {
                throw new IllegalStateException("injected");
            }
        };
        closing(Outbox.builder(steps.watch(DataSource.class, source), name).start(steps.watch(Client.class, client)));
        await(true, hasReused::get);
        awaitRows();
        assertEquals(2, records(name).stream().map(OutboxId::of).distinct().count());
    }

    @Test
    void shouldPublishARestoredRowWithItsId() throws SQLException {
        sendWithoutRelay(topic.record("k", "new"));
        sendAsEarlierRelease("old");
        sql("CREATE TABLE backup AS TABLE tidemark_outbox");
        start(pool);
        awaitRows();
        sql("INSERT INTO tidemark_outbox OVERRIDING SYSTEM VALUE TABLE backup");
        awaitRows();

        List<OutboxId> ids = records(name).stream()
                .map(record -> OutboxId.of(record).orElseThrow())
                .toList();
        assertNotEquals(ids.get(0), ids.get(1));
        assertEquals(ids.subList(0, 2), ids.subList(2, 4));
    }

    @ParameterizedTest
    @ValueSource(strings = {"off local", "remote_write remote_write", "on on"})
    void shouldRaiseOnlyAnAsynchronousCommit(String fromAndTo) throws SQLException {
        String[] values = fromAndTo.split(" ", -1);
        HikariDataSource source = closing(Sql.pool(postgres.port(), pool.getSchema()));
        source.setConnectionInitSql("SET synchronous_commit = " + values[0]);
        Outbox outbox = start(source);
        // A deferred trigger sees the value with which its transaction commits.
        sql("""
                CREATE TABLE seen (value text);
                CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                    INSERT INTO seen VALUES (TG_TABLE_NAME || TG_OP || current_setting('synchronous_commit'));
                    RETURN NULL;
                END $$;
                CREATE CONSTRAINT TRIGGER note AFTER INSERT OR DELETE ON tidemark_outbox INITIALLY DEFERRED
                    FOR EACH ROW EXECUTE FUNCTION note();
                CREATE CONSTRAINT TRIGGER note AFTER INSERT ON tidemark_inbox INITIALLY DEFERRED
                    FOR EACH ROW EXECUTE FUNCTION note()""");
        closing(closing(Inbox.open(source)).start(client.listen(topic, name), (connection, message) -> {}));
        send(outbox, source, topic.record("k", "v"));

        await(
                Stream.of("inboxINSERT", "outboxDELETE", "outboxINSERT")
                        .map(write -> "tidemark_" + write + values[1])
                        .toList(),
                () -> sql("SELECT DISTINCT value FROM seen ORDER BY 1"));
        assertEquals(List.of(values[0]), Sql.run(source, "SHOW synchronous_commit"));
    }

    @Test
    void shouldHoldOnlyABadRowThatHasNoKey() throws SQLException {
        Outbox outbox = start(pool);
        send(outbox, pool, topic.record(null, "x".repeat(2 << 20)), topic.record(null, "a"));
        awaitHeld(outbox, 1L);
        send(outbox, pool, topic.record(null, "b"));
        awaitRows("1");
        assertEquals(List.of("a", "b"), values(name));
    }

    @Test
    void shouldNameTheSchemaThatHasTheTables() throws SQLException {
        start(pool).close();
        DataSource other = schema(name);
        sql("REVOKE CREATE ON SCHEMA " + name + " FROM tidemark");
        Exception e = assertThrows(SQLException.class, () -> start(other));
        assertTrue(e.getMessage().matches("(?s).*one of \\[\"A b.*currentSchema.*"), e::toString);
    }

    @Test
    void shouldRepeatNothingIfAnOperatorDeletesARowOfTheBatch() throws SQLException {
        Outbox outbox = start(step -> {
            if (step.equals("flush")) {
                sql("DELETE FROM tidemark_outbox WHERE id = 1");
            }
        });
        send(outbox, pool, topic.record("k", "a"), topic.record("k", "b"));
        awaitRows();
        assertEquals(List.of("a", "b"), values(name));
    }

    @Test
    @Tag("long")
    void shouldContinueAfterItsTopicWasDeleted() throws SQLException {
        Outbox outbox = start(pool);
        await(true, () -> outbox.status().isRelay());
        client.admin().deleteTopic(name + ".outbox");
        await(
                true,
                () -> !outbox.status().isRelay() || client.admin().listTopics().contains(name + ".outbox"));
        send(outbox, pool, topic.record("k", "a"));
        awaitRows();
        await(true, () -> client.admin().listTopics().contains(name + ".outbox"));
        assertEquals(List.of("a"), values(name));
    }

    @Test
    void shouldRejectAnotherDatabase() {
        Class<?>[] types = {DataSource.class, Connection.class, DatabaseMetaData.class};
        Object other = Proxy.newProxyInstance(
                getClass().getClassLoader(),
                types,
                (self, method, arguments) -> method.getReturnType() == String.class ? "H2" : self);
        Exception e = assertThrows(SQLException.class, () -> start((DataSource) other));
        assertEquals("the outbox and the inbox need PostgreSQL: database=H2", e.getMessage());
    }

    @Test
    void shouldHoldAnOfflineTopicWithoutSendingToIt() throws SQLException {
        startBroker(brokers, 2);
        String offline = name + "-offline";
        client.admin()
                .createTopic(NewTopic.builder(offline)
                        .assignment(List.of(List.of(2)))
                        .build());
        brokers.abort(2);
        await(
                false,
                () -> client.admin()
                        .describeTopic(offline)
                        .partitions()
                        .get(0)
                        .offlineReason()
                        .isEmpty());
        Outbox outbox = start(pool);
        send(outbox, pool, new ProducerRecord(offline, null), topic.record("k", "v"));
        awaitRows("1");
        assertTrue(outbox.status().held().toString().contains("start its brokers"));
    }

    @Test
    @Tag("long")
    void shouldEndItsThreadsWhileAQueryWaits() throws SQLException {
        Outbox outbox = start(pool);
        try (Connection locker = schema(pool.getSchema()).getConnection()) {
            Sql.run(locker, "LOCK tidemark_outbox");
            DataSource observer = schema(name);
            await(List.of("1"), () -> Sql.run(observer, "SELECT 1 FROM pg_locks WHERE NOT granted"));
            outbox.close();
            assertNoThread();
        }
    }

    @ParameterizedTest
    @Sampled
    @ValueSource(strings = {"commitTransaction", "committed", "read", "flush", "sendOffsets", "delete"})
    void shouldPublishOnceAfterAnError(String failing) throws SQLException {
        AtomicBoolean hasFailed = new AtomicBoolean();
        Outbox outbox = start(step -> {
            if (step.equals(failing) && !hasFailed.getAndSet(true)) {
                throw new OutOfMemoryError("injected");
            }
        });
        send(outbox, pool, topic.record("k", "once"));
        awaitRows();
        await(true, () -> hasFailed.get() && outbox.status().error() == null);
        assertEquals(List.of("once"), values(name));
    }

    @Test
    void shouldHoldOnlyTheKeyOrTopicOfABadRow() throws SQLException {
        Topic<String> missing = Topic.of(name + "-missing", ValueCodec.utf8());
        Outbox outbox = start(pool);
        send(
                outbox,
                pool,
                topic.record("a", "a1"),
                topic.record("a", "x".repeat(2 << 20)),
                topic.record("a", "a3"),
                missing.record("m", "m1"),
                topic.record("b", "b1").withPartition(9),
                topic.record("b", "b2"),
                topic.record("c", "c1"));
        awaitHeld(outbox, 2L, 4L, 5L);
        awaitRows("2", "3", "4", "5", "6");
        assertFalse(outbox.status().oldestAge().isZero());

        client.admin().alterTopic(name, Map.of("max.message.bytes", "3MiB"));
        client.admin().createTopic(missing.name(), 1, 1);
        awaitRows("5", "6");
        sql("DELETE FROM tidemark_outbox WHERE id = 5");
        awaitRows();
        awaitHeld(outbox);
        assertEquals(List.of("a1", "c1", "xxxxxxxx", "a3", "b2"), values(name));
        assertEquals(List.of("m1"), values(missing.name()));
    }

    @Test
    void shouldHoldATopicThatRejectsTooManyKeys() throws SQLException {
        client.admin().alterTopic(name, Map.of("message.timestamp.before.max.ms", "1000"));
        Outbox outbox = start(pool);
        int count = Holds.KEYS_MAX + 5;
        send(
                outbox,
                pool,
                IntStream.range(0, count)
                        .mapToObj(i -> topic.record("k" + i, "").withTimestamp(1))
                        .toArray(ProducerRecord[]::new));
        await(true, () -> outbox.status().held().stream().anyMatch(HeldRow::holdsTopic));
        await(Holds.KEYS_MAX + 1, () -> outbox.status().held().size());

        client.admin().alterTopic(name, Map.of("message.timestamp.before.max.ms", "9000000000000"));
        awaitRows();
        assertEquals(count, values(name).size());
    }

    @Test
    void shouldSeparateNamesAndDatabases() throws SQLException {
        DataSource other = schema(name);
        send(start(pool), pool, topic.record("k", "a"));
        send(start(other), other, topic.record("k", "b"));
        send(closing(Outbox.builder(pool, name + "x").start(client)), pool, topic.record("k", "c"));
        awaitRows();
        await(List.of("a", "b", "c"), () -> values(name).stream().sorted().toList());
    }

    @Test
    void shouldTakeRecordsBeforeItHasAClient() throws SQLException {
        CompletableFuture<String> address = new CompletableFuture<>();
        Outbox outbox = closing(Outbox.builder(pool, name).start(() -> Client.connect(address.getNow(""))));
        send(outbox, pool, topic.record("k", "kept"));
        await(true, () -> outbox.status().error() != null);
        address.complete(brokers.broker(1).address());
        await(List.of("kept"), () -> values(name));
    }

    @Test
    void shouldCreateTheTablesConcurrentlyAndNeedNoRightOnceTheyExist() throws Exception {
        String schema = '"' + pool.getSchema() + '"';
        sql("REVOKE CREATE ON SCHEMA " + schema + " FROM tidemark");
        Exception denied = assertThrows(SQLException.class, () -> start(pool));
        assertTrue(denied.getMessage().contains("grant CREATE"), denied::toString);
        sql("GRANT CREATE ON SCHEMA " + schema + " TO tidemark");

        List<Callable<Outbox>> starts = Stream.generate(() -> schema(pool.getSchema()))
                .limit(4)
                .<Callable<Outbox>>map(source -> () -> start(source))
                .toList();
        ExecutorService threads = Executors.newCachedThreadPool();
        closing(threads::shutdown);
        for (Future<Outbox> started : threads.invokeAll(starts)) {
            started.get().close();
        }
        sql("REVOKE CREATE ON SCHEMA " + schema + " FROM tidemark;" + "REVOKE UPDATE ON ALL TABLES IN SCHEMA " + schema
                + " FROM tidemark");
        send(start(pool), pool, topic.record("k", "v"));
        awaitRows();
    }
}
