package io.tidemark.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OutboxId;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ResendOptions;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An inbox without a retention forgets a record only when the cluster cannot deliver it again. */
@Tag("slow")
class InboxSweepTest extends DatabaseCase {
    private Inbox inbox;
    private Producer producer;
    private Listener listener;

    @BeforeEach
    void open() throws SQLException {
        inbox = closing(Inbox.open(pool));
        producer = closing(client.producer());
        // The inbox does not follow this listener, so each test decides when a sweep runs.
        listener = closing(client.listen(topic, name).autoStart(false).start(message -> {}));
    }

    private ProducerRecord withId(String value) {
        ProducerRecord record = topic.record("k", value);
        return record.withHeaders(List.of(new OutboxId(UUID.randomUUID()).toHeader(record)));
    }

    private void store(ProducerRecord... records) {
        List.of(records).forEach(record -> producer.send(record).join());
    }

    /** Returns for each record whether the inbox takes it for new. */
    private List<Boolean> apply(List<ConsumedRecord> records) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            boolean[] isNew = inbox.addAll(connection, name, records);
            connection.commit();
            return IntStream.range(0, isNew.length).mapToObj(i -> isNew[i]).toList();
        }
    }

    private void pass(int days) {
        sql("UPDATE tidemark_inbox SET expires_at = expires_at - interval '" + days + " days'");
    }

    private void sweep() throws SQLException {
        new InboxSweep(new Database(pool, "tidemark_inbox"), listener, () -> false).runIfDue();
    }

    private int rows() {
        return sql("SELECT 1 FROM tidemark_inbox WHERE partition > -1000").size();
    }

    @Test
    void shouldRememberWhatAnUnlimitedTopicKeepsAlsoFromAnEarlierRelease() throws SQLException {
        store(topic.record("k", "old"), topic.record("k", "plain"), withId("id"));
        List<ConsumedRecord> all = records(name);
        sql("INSERT INTO tidemark_inbox VALUES ('%1$s', '%1$s', 0, 0, %2$d, now() + '14 days')"
                .formatted(name, all.get(0).timestamp()));
        apply(all.subList(1, 3));
        pass(3650);
        sweep();

        assertEquals(List.of(false, false, false), apply(all));
        // Release 0.9 deletes the expired rows.
        assertEquals(List.of("1"), sql("SELECT count(*) FROM tidemark_inbox WHERE expires_at < now()"));
    }

    @Test
    void shouldForgetDeletedRecordsAfterFourteenDaysAndSweepOnceAWeek() throws SQLException {
        ProducerRecord republished = withId("republished");
        store(topic.record("k", "gone"), withId("gone"), republished, topic.record("k", "a"), withId("b"), republished);
        List<ConsumedRecord> all = records(name);
        apply(all);
        client.admin().deleteRecords(name, 0, 3);
        pass(13);
        sweep();
        pass(2);
        sweep();
        assertEquals(7, rows());

        // More than a page of rows of release 0.9, of which one has not expired, and a row of another group.
        sql("INSERT INTO tidemark_inbox SELECT '%1$s', '%1$s', 1, n, 0, now() FROM generate_series(1, 5001) n"
                .formatted(name));
        sql("INSERT INTO tidemark_inbox VALUES ('%1$s', '%1$s', 2, 0, 0, now() + '7 days')".formatted(name));
        sql("INSERT INTO tidemark_inbox VALUES ('other', '%s', 0, 0, 0, now())".formatted(name));
        // A row can share its bit with a record by chance, and then goes in the second sweep.
        for (int round = 0; round < 2; round++) {
            sql("DELETE FROM tidemark_inbox WHERE partition < -1000");
            sweep();
        }
        assertEquals(6, rows());
        assertEquals(List.of(true, true, false, false, false, false), apply(all));
    }

    @Test
    void shouldForgetWhatTheTopicHasDeletedAsConsumed() throws SQLException {
        store(topic.record("k", "consumed"), topic.record("k", "unread"));
        List<ConsumedRecord> all = records(name);
        apply(all);
        client.admin().alterTopic(name, Map.of("retention.consumed.ms", "0"));
        client.admin().alterConsumerGroupOffsets(name, Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(1)));
        TestDeadline.await(
                "the deletion",
                () -> Objects.equals(
                        client.admin()
                                .topicUsage(List.of(name))
                                .get(0)
                                .partitions()
                                .get(0)
                                .startOffset(),
                        1L));

        pass(15);
        // A row can share its bit with a record by chance, and then goes in the second sweep.
        for (int round = 0; round < 2; round++) {
            sql("DELETE FROM tidemark_inbox WHERE partition < -1000");
            sweep();
        }

        assertEquals(List.of(true, false), apply(all));
    }

    @Test
    void shouldRememberWhatAnotherGroupHasSetAside() throws SQLException {
        String dead = name + ".dead";
        store(topic.record("k", "dead"), withId("dead"), topic.record("k", "waits"), topic.record("k", "gone"));
        List<ConsumedRecord> all = records(name);
        apply(all);
        Listener other = closing(client.listen(topic, name + "-other")
                .retryAfter(Duration.ofDays(30))
                .finalError(IOException.class)
                .deadLetters(dead)
                .start(message -> {
                    switch (message.value()) {
                        case "dead" -> throw new IOException();
                        case "waits" -> throw new IllegalStateException();
                        default -> {}
                    }
                }));
        await(1L, () -> other.status().handled());
        await(1L, other::waiting);
        await(2, () -> records(dead).size());
        other.close();
        client.admin().deleteRecords(name, 0, -1);
        pass(15);
        sweep();
        assertEquals(5, rows());

        client.resendDeadLetters(dead, ResendOptions.ALL);
        pass(15);
        sweep();
        assertEquals(List.of(false, false), apply(records(name)));
        assertEquals(List.of(false, false, false, true), apply(all));
    }

    @Test
    void shouldFindItsDeadLettersBehindOrdinaryRecords() throws SQLException {
        String dead = name + ".dead";
        client.admin().createTopic(dead, 1, 1);
        IntStream.range(0, 2000).forEach(i -> producer.send(dead, null, new byte[1], (position, failure) -> {}));
        producer.flush();
        store(withId("dead"));
        List<ConsumedRecord> all = records(name);
        apply(all);
        listener = closing(client.listen(topic, name)
                .finalError(IOException.class)
                .deadLetters(dead)
                .start(message -> {
                    throw new IOException();
                }));
        await(2001, () -> records(dead).size());
        client.admin().deleteRecords(name, 0, -1);
        pass(15);
        sweep();
        assertEquals(List.of(false), apply(all));
    }

    @Test
    void shouldForgetNothingWhileACompactedTopicWaitsForItsRestore() throws SQLException {
        store(withId("lost"));
        List<ConsumedRecord> all = records(name);
        apply(all);
        client.admin().deleteTopic(name);
        client.admin()
                .createTopic(NewTopic.builder(name)
                        .setting("cleanup.policy", "compact")
                        .build());
        pass(15);
        sweep();
        assertEquals(List.of(false), apply(all));
    }

    @Test
    void shouldRememberARecordBehindAnOpenTransaction() throws SQLException {
        ProducerRecord republished = withId("republished");
        store(republished);
        List<ConsumedRecord> all = records(name);
        apply(all);
        client.admin().deleteRecords(name, 0, 1);
        pass(15);

        Producer open = closing(
                client.producer(ProducerConfig.builder().transactionalId(name).build()));
        open.beginTransaction();
        open.send(topic.record("k", "open")).join();
        store(republished);
        sweep();
        open.abortTransaction();
        assertEquals(List.of(false), apply(all));
    }

    @Test
    void shouldSweepForAListenerThatItStarts() throws SQLException {
        store(withId("gone"), withId("kept"));
        apply(records(name));
        client.admin().deleteRecords(name, 0, 1);
        pass(15);

        closing(inbox.start(client.listen(topic, name).autoStart(false), (connection, message) -> {}));
        await(1, this::rows);
    }
}
