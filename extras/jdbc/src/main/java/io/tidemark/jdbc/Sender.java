package io.tidemark.jdbc;

import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Inserts rows in the application's transactions. Thread-safe. */
final class Sender {
    /** No topic accepts more, and the relay must hold a row in its heap. */
    private static final int RECORD_BYTES_MAX = 15 << 20;

    private static final String INSERT = """
            INSERT INTO tidemark_outbox (name, topic, partition, timestamp_ms, key, value, headers)
            SELECT :name, ?::text, ?::integer, ?::bigint, ?::bytea, ?::bytea, ?::bytea
            WHERE :durable AND :database = ?::text""";

    private final RelayDatabase relayDatabase;
    private final Writer writer;
    private final String insert;

    Sender(OutboxSql sql, RelayDatabase relayDatabase, Writer writer) {
        this.relayDatabase = relayDatabase;
        this.writer = writer;
        insert = sql.expand(
                INSERT.replace(":durable", Database.DURABLE).replace(":database", relayDatabase.expression()));
    }

    void send(Connection connection, ProducerRecord record) throws SQLException {
        // The constructor validates the name.
        String topic = new TopicPartition(record.topic(), 0).topic();
        byte[] headers = Row.encode(record, writer.tag(), newId());
        long bytes = length(record.key()) + length(record.value()) + headers.length;
        if (bytes > RECORD_BYTES_MAX) {
            throw new IllegalArgumentException("the record exceeds 15 MiB: topic=" + topic + ", bytes=" + bytes);
        }
        @Nullable
        Object[] values = {topic, record.partition(), record.timestamp(), record.key(), record.value(), headers};
        try (PreparedStatement statement = Database.prepare(connection, insert, values)) {
            if (!insertInto(relayDatabase.identity(), statement) && !insertInto(relayDatabase.refresh(), statement)) {
                throw new IllegalStateException("cannot send through the outbox in a database that its relay does not"
                        + " read: topic=" + topic + ", database=" + relayDatabase.identityOf(connection)
                        + ", relayDatabase="
                        + relayDatabase.identity() + "; start an outbox for each database, on its own data source");
            }
        }
    }

    private static boolean insertInto(String database, PreparedStatement statement) throws SQLException {
        statement.setString(7, database);
        return statement.executeUpdate() == 1;
    }

    /** Returns a UUID of version 7. It starts with the time, so an inbox adds it near the end of its index. */
    private static UUID newId() {
        UUID random = UUID.randomUUID();
        long high = System.currentTimeMillis() << 16 | 0x7000 | (random.getMostSignificantBits() & 0xFFF);
        return new UUID(high, random.getLeastSignificantBits());
    }

    private static long length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }
}
