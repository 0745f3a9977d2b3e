package io.tidemark.jdbc;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.TidemarkException;
import io.tidemark.jdbc.OutboxStatus.HeldRow;
import io.tidemark.jdbc.OutboxTable.Survey;
import io.tidemark.wire.ErrorCode;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Publishes rows under one generation of the group. After an exception it must not be used again, because only a new
 * term learns whether the last batch was committed. Owned by the relay's thread.
 */
final class RelayTerm implements AutoCloseable {
    private final Relay.Setup setup;
    private final Client client;
    /** Taken before the receipt and any row were read, so the group rejects rows that a successor may have read. */
    private final GroupPositions membership;

    private final Holds holds = new Holds();
    private final UnconnectedWriters unconnected;
    private @Nullable Producer producer;
    private long position;
    private long committedPosition;

    RelayTerm(Relay.Setup setup, Client client, Consumer consumer) throws SQLException {
        this.setup = setup;
        this.client = client;
        unconnected = new UnconnectedWriters(setup.takeover());
        // Otherwise the consumer keeps its former generation, because not all of its wake records were committed.
        consumer.seekToCommitted();
        membership = consumer.groupPositions();
        // This waits for the outcome of a former relay's open transaction.
        OffsetAndMetadata stored =
                consumer.committed(List.of(setup.partition())).get(setup.partition());
        setup.table().delete(Receipt.parse(stored));
        // A new group may commit its start. The position waits for that, so it overwrites no receipt.
        position = stored == null ? consumer.position(setup.partition()) : stored.offset();
        committedPosition = position;
    }

    List<HeldRow> held() {
        return holds.report();
    }

    /** Publishes a batch, and retries one held row. Returns whether there was any to try. */
    boolean relay(Survey survey, @Nullable OffsetAndMetadata wakePosition) throws SQLException {
        position = wakePosition == null ? position : wakePosition.offset();
        holds.check(survey, client.admin());
        List<Row> rows = read(holds.freeTopics(survey), null, OutboxTable.ROWS_MAX);
        if (!rows.isEmpty()) {
            publish(rows, null);
        }
        Holds.Hold due = holds.due(survey.atNs()).orElse(null);
        if (due != null) {
            publish(read(List.of(due.row().topic()), due, 1), due);
            holds.release(due);
        }
        return !rows.isEmpty() || due != null;
    }

    private List<Row> read(List<String> topics, Holds.@Nullable Hold retried, int rowsMax) throws SQLException {
        return setup.table().read(topics, holds.idsExcept(retried), unconnected, rowsMax);
    }

    /** Commits the last wake records, so that an idle group shows no lag. */
    void onIdle() throws SQLException {
        if (position != committedPosition) {
            publish(List.of(), null);
        }
    }

    private void publish(List<Row> rows, Holds.@Nullable Hold retried) throws SQLException {
        if (producer == null) {
            // A shared id would stay blocked for as long as a partition of its last transaction is offline.
            String id = membership.groupId() + "." + UUID.randomUUID();
            producer = client.producer(setup.producer().transactionalId(id).build());
        }
        Producer sender = producer;
        Receipt receipt = Receipt.of(rows);
        List<Row> batch = rows.subList(0, receipt.ids().size());
        sender.beginTransaction();
        Map<Row, Throwable> failures = send(sender, batch);
        if (failures.isEmpty()) {
            OffsetAndMetadata offset = new OffsetAndMetadata(position, receipt.text());
            sender.sendOffsets(membership.withOffsets(Map.of(setup.partition(), offset)));
            sender.commitTransaction();
            committedPosition = position;
            setup.table().delete(batch);
            return;
        }
        Throwable first = failures.values().iterator().next();
        failures.values()
                .removeIf(error -> error instanceof TidemarkException e && e.reason() == ErrorCode.TRANSACTION_ABORTED);
        if (failures.isEmpty()) {
            throw (TidemarkException) first;
        }
        failures.forEach((row, error) -> holds.add(row, error, retried, System.nanoTime()));
        // An abort waits for all partitions of the batch, and one may be offline. Retries must not use up ids, though.
        if (retried == null || (first instanceof TidemarkException known && known.retriable())) {
            close();
        } else {
            sender.abortTransaction();
        }
    }

    private static Map<Row, Throwable> send(Producer sender, List<Row> rows) {
        Map<Row, Throwable> failures = new ConcurrentSkipListMap<>(Comparator.comparingLong(Row::id));
        for (Row row : rows) {
            try {
                sender.send(row.toPublish(), (stored, error) -> {
                    if (error != null) {
                        failures.put(row, error);
                    }
                });
            } catch (RuntimeException e) {
                failures.put(row, e);
                break;
            }
        }
        sender.flush();
        return failures;
    }

    /** Closes the producer, with time to abort its transaction, for which readers wait. */
    @Override
    public void close() {
        if (producer != null) {
            producer.close(Duration.ofSeconds(1));
            producer = null;
        }
    }
}
