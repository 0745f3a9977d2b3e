package io.tidemark.jdbc;

import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.OutboxId;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.ResendOptions;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class InboxTest extends DatabaseCase {
    private Inbox inbox;
    private Producer producer;

    @BeforeEach
    void open() throws SQLException {
        inbox = closing(Inbox.open(pool));
        producer = closing(client.producer());
        sql("CREATE TABLE bills (id serial, text text)");
    }

    private static void bill(Connection connection, Message<String> message) throws SQLException {
        Sql.run(connection, "INSERT INTO bills (text) VALUES ('" + message.group() + " " + message.value() + "')");
    }

    private List<String> bills() {
        return sql("SELECT text FROM bills ORDER BY id");
    }

    private static void awaitHandled(long count, Listener listener) {
        await(count, () -> listener.status().handled());
    }

    @Test
    void shouldApplyOnceThroughRetriesResendsAndAReset() {
        String dead = name + ".dead";
        client.admin().createTopic(dead, 1, 1);
        AtomicBoolean isFixed = new AtomicBoolean();
        Listener good = closing(inbox.start(client.listen(topic, "good"), InboxTest::bill));
        Listener bad = closing(inbox.start(
                client.listen(topic, "bad").retryAfter(Duration.ofMillis(1)).deadLetters(dead),
                (connection, message) -> {
                    bill(connection, message);
                    if (!isFixed.get() || message.attempt() == 1) {
                        throw new IOException("broken");
                    }
                }));
        producer.send(topic, "k", "v").join();
        for (int round = 1; round <= 2; round++) {
            await(1, () -> records(dead).size());
            isFixed.set(round == 2);
            client.resendDeadLetters(dead, ResendOptions.ALL);
        }
        awaitHandled(3, good);
        await(2, () -> bills().size());
        bad.close();
        client.admin().deleteConsumerGroup("bad");
        awaitHandled(3, closing(inbox.start(client.listen(topic, "bad"), InboxTest::bill)));
        assertEquals(List.of("bad v", "good v"), bills().stream().sorted().toList());

        List<RecordHeader> forwarded = records(name).get(2).headers();
        assertEquals(1, forwarded.size());
        producer.send(topic.record("k", "next").withHeaders(forwarded)).join();
        await(4, () -> bills().size());
    }

    @Test
    void shouldHandleTheNewRecordsOfBatchesAndWaitInAnOutage() {
        String dead = name + ".dead";
        client.admin().createTopic(dead, 1, 1);
        OutboxId id = new OutboxId(UUID.randomUUID());
        List.of(withId(topic.record("k", "a"), id), withId(topic.record("k", "a"), id), topic.record("k", "b"))
                .forEach(record -> producer.send(record).join());
        AtomicInteger calls = new AtomicInteger();

        Listener listener = closing(inbox.startBatches(
                client.listen(topic, "g").attempts(1).deadLetters(dead), 10, (connection, messages) -> {
                    for (Message<String> message : messages) {
                        bill(connection, message);
                    }
                    if (calls.incrementAndGet() <= 3) {
                        throw new SQLException("the connection has failed", "08006");
                    }
                }));

        awaitHandled(3, listener);
        assertEquals(List.of("g a", "g b"), bills());
        assertEquals(List.of(), records(dead));
    }

    private static ProducerRecord withId(ProducerRecord record, OutboxId id) {
        return record.withHeaders(List.of(id.toHeader(record)));
    }

    @Test
    void shouldSkipAKnownIdThroughARetryAndAResendToAnotherTopic() {
        String dead = name + ".dead";
        Topic<String> other = Topic.of(name + "-other", ValueCodec.utf8());
        List.of(dead, other.name()).forEach(created -> client.admin().createTopic(created, 1, 1));
        List<Optional<OutboxId>> seen = new CopyOnWriteArrayList<>();
        Inbox.Handler<String> handler = (connection, message) -> {
            seen.add(OutboxId.of(message.record()));
            if (message.record().topic().equals(name) && message.value().equals("v")) {
                throw new IOException("broken");
            }
            bill(connection, message);
        };
        Listener first = closing(inbox.start(
                client.listen(topic, name).retryAfter(Duration.ofMillis(1)).deadLetters(dead), handler));
        OutboxId id = new OutboxId(UUID.randomUUID());
        ProducerRecord sent = withId(topic.record("k", "v"), id);
        producer.send(sent).join();
        await(1, () -> records(dead).size());
        first.close();
        client.resendDeadLetters(dead, new ResendOptions(other.name(), false, 1));
        Listener second = closing(inbox.start(client.listen(other, name), handler));
        awaitHandled(1, second);
        assertEquals(Collections.nCopies(3, Optional.of(id)), seen);
        second.close();

        // The row is published again. Then an application copies its header to another record.
        producer.send(sent).join();
        producer.send(topic.record("k", "next").withHeaders(List.of(id.toHeader(sent))))
                .join();
        awaitHandled(2, closing(inbox.start(client.listen(topic, name), InboxTest::bill)));
        assertEquals(List.of(name + " v", name + " next"), bills());
    }

    private ConsumedRecord recordAt(long offset, OutboxId id) {
        ProducerRecord sent = withId(topic.record("k", "v"), id);
        return new ConsumedRecord(
                new RecordPosition(name, 0, offset), 7, sent.key(), sent.value(), List.of(id.toHeader(sent)));
    }

    private boolean apply(int isolation, ConsumedRecord record) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            connection.setTransactionIsolation(isolation);
            boolean isNew = inbox.add(connection, name, record);
            inbox.verify(connection, name, record);
            connection.commit();
            return isNew;
        }
    }

    // A new cluster uses the offsets again, and the application sets equal timestamps.
    @ParameterizedTest
    @ValueSource(ints = {TRANSACTION_READ_COMMITTED, TRANSACTION_REPEATABLE_READ, TRANSACTION_SERIALIZABLE})
    void shouldKnowARecordOnlyByItsIdOrByThePositionThatAnEarlierReleaseStored(int isolation) throws SQLException {
        OutboxId id = new OutboxId(new UUID(1, 2));
        assertTrue(apply(isolation, recordAt(0, id)));
        assertTrue(apply(isolation, recordAt(0, new OutboxId(new UUID(3, 4)))));
        assertFalse(apply(isolation, recordAt(5, id)));
        // Release 0.8 skips a record whose id has such a row.
        String rows = "SELECT concat_ws(' ', partition, record_offset, timestamp_ms) FROM tidemark_inbox ORDER BY 1";
        assertEquals(List.of("-1 1 2", "-1 3 4"), sql(rows));

        // Release 0.7 ignores the id, and stores the position. Later, the outbox publishes that row again.
        sql("INSERT INTO tidemark_inbox VALUES ('%1$s', '%1$s', 0, 1, 7, now() + '1h')".formatted(name));
        OutboxId applied = new OutboxId(new UUID(5, 6));
        assertFalse(apply(isolation, recordAt(1, applied)));
        assertFalse(apply(isolation, recordAt(9, applied)));
    }

    private ConsumedRecord plainAt(long offset, String key, String value) {
        ProducerRecord sent = topic.record(key, value);
        return new ConsumedRecord(new RecordPosition(name, 0, offset), 7, sent.key(), sent.value(), List.of());
    }

    // A new cluster uses the offsets again, and the application sets equal timestamps.
    @ParameterizedTest
    @ValueSource(ints = {TRANSACTION_READ_COMMITTED, TRANSACTION_REPEATABLE_READ, TRANSACTION_SERIALIZABLE})
    void shouldTellRecordsAtOnePositionApartUnlessAnEarlierReleaseStoredIt(int isolation) throws SQLException {
        List<ConsumedRecord> records = List.of(
                plainAt(0, "k", "v"),
                plainAt(0, "k", "w"),
                plainAt(0, "kv", ""),
                plainAt(0, "kv", null),
                recordAt(0, new OutboxId(new UUID(1, 2))));
        for (boolean isFirst : List.of(true, false)) {
            for (ConsumedRecord record : records) {
                assertEquals(isFirst, apply(isolation, record));
            }
        }
        // Release 0.9 skips a record whose position has this row.
        assertEquals(List.of("7"), sql("SELECT timestamp_ms FROM tidemark_inbox WHERE partition = 0"));

        sql("INSERT INTO tidemark_inbox VALUES ('%1$s', '%1$s', 0, 1, 7, now() + '1h')".formatted(name));
        assertFalse(apply(isolation, plainAt(1, "k", "v")));
        assertFalse(apply(isolation, plainAt(1, "k", "v")));
    }

    // Had each read the page that both write, PostgreSQL would abort one of them.
    @Test
    void shouldLetSerializableBatchesOverlap() throws SQLException {
        // The planner would scan such a small table.
        sql("ANALYZE tidemark_inbox");
        pool.setMaximumPoolSize(2);
        try (Connection first = pool.getConnection();
                Connection second = pool.getConnection()) {
            for (int offset = 0; offset < 4; offset++) {
                Connection connection = offset % 2 == 0 ? first : second;
                ConsumedRecord record = recordAt(offset, new OutboxId(new UUID(1, offset)));
                assertTrue(inbox.add(connection, name, record));
                inbox.verify(connection, name, record);
            }
            first.commit();
            second.commit();
        }
        assertEquals(List.of("4"), sql("SELECT count(*) FROM tidemark_inbox"));
    }

    @Test
    void shouldUseAnAttemptForAWriteInAReadOnlyTransaction() {
        client.admin().createTopic(name + ".dead", 1, 1);
        closing(inbox.start(
                client.listen(topic, name).attempts(1).deadLetters(name + ".dead"), (connection, message) -> {
                    Sql.run(connection, "SET TRANSACTION READ ONLY");
                    bill(connection, message);
                }));
        producer.send(topic, "k", "v").join();
        await(List.of("v"), () -> values(name + ".dead"));
    }

    @Test
    void shouldFailAnAttemptThatCannotCommit() {
        Listener.Builder<String> builder = client.listen(topic, name).attempts(4, Duration.ZERO);
        Listener listener = closing(inbox.start(builder, (connection, message) -> {
            Sql.run(connection, "INSERT INTO bills (text) VALUES (" + message.attempt() + ")");
            switch (message.attempt()) {
                case 1 -> assertThrows(SQLException.class, () -> Sql.run(connection, "SELECT 1 / 0"));
                case 2 -> connection.rollback();
                case 3 -> message.send(topic, "k", "lost");
                default -> {}
            }
        }));
        producer.send(topic, "k", "v").join();
        awaitHandled(1, listener);
        assertEquals(List.of("4"), bills());
    }

    @Test
    void shouldUseNoAttemptForALostConnection() {
        AtomicInteger calls = new AtomicInteger();
        closing(inbox.start(
                client.listen(topic, name).attempts(1).deadLetters(name + ".dead"), (connection, message) -> {
                    bill(connection, message);
                    if (calls.incrementAndGet() == 1) {
                        Sql.run(connection, "SELECT pg_terminate_backend(pg_backend_pid())");
                    }
                }));
        producer.send(topic, "k", "v").join();
        await(List.of(name + " v"), this::bills);
    }

    // The two records have one position, as after the topic was recreated.
    @Test
    void shouldDeleteOnlyExpiredRows() throws SQLException {
        RecordPosition position = new RecordPosition(name, 0, 0);
        try (Inbox brief = Inbox.open(pool, Duration.ofMillis(1));
                Connection connection = pool.getConnection()) {
            assertTrue(brief.add(connection, name, new ConsumedRecord(position, 1, null, null, List.of())));
            assertTrue(inbox.add(connection, name, new ConsumedRecord(position, 2, null, null, List.of())));
            connection.commit();
        }
        sql("INSERT INTO tidemark_inbox SELECT '', '', 0, n, 0, now() FROM generate_series(1, 5001) n");
        closing(Inbox.open(pool, Duration.ofDays(1)));
        await(List.of("2"), () -> sql("SELECT DISTINCT timestamp_ms FROM tidemark_inbox WHERE partition = 0"));
    }
}
