package io.tidemark.jdbc;

import io.tidemark.client.ProducerRecord;
import io.tidemark.log.TopicPartition;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Inserts rows in the application's transactions. Thread-safe. */
final class RowInserter {
    /** No topic accepts more, and the relay must hold a row in its heap. */
    private static final int RECORD_BYTES_MAX = 15 << 20;

    private static final String INSERT = """
            INSERT INTO tidemark_outbox (name, topic, partition, timestamp_ms, key, value, headers)
            SELECT :name, ?::text, ?::integer, ?::bigint, ?::bytea, ?::bytea, ?::bytea
            WHERE %s AND %s""".formatted(Database.DURABLE, RelayDatabase.IS_CURRENT);

    /** The address is empty on a Unix socket. */
    private static final String DESCRIBE =
            "SELECT concat_ws(':', host(inet_server_addr()), inet_server_port()), current_database()";

    private final RelayDatabase relayDatabase;
    private final WriterIdentity writer;
    private final String insert;

    RowInserter(OutboxSql sql, RelayDatabase relayDatabase, WriterIdentity writer) {
        this.relayDatabase = relayDatabase;
        this.writer = writer;
        insert = sql.expand(INSERT);
    }

    void send(Connection connection, ProducerRecord record) throws SQLException {
        // The constructor validates the name.
        String topic = new TopicPartition(record.topic(), 0).topic();
        byte[] headers = Row.encode(record, writer.tag(), newId());
        long bytes = length(record.key()) + length(record.value()) + headers.length;
        if (bytes > RECORD_BYTES_MAX) {
            throw new IllegalArgumentException("the record exceeds 15 MiB: topic=" + topic + ", bytes=" + bytes);
        }
        RelayDatabase.Identity relay = relayDatabase.identity();
        @Nullable
        Object[] values = {
            topic,
            record.partition(),
            record.timestamp(),
            record.key(),
            record.value(),
            headers,
            relay.name(),
            relay.server(),
            relay.suffix()
        };
        try (PreparedStatement statement = Database.prepare(connection, insert, values)) {
            if (statement.executeUpdate() == 0) {
                throw new IllegalStateException("cannot send through the outbox in a database that its relay does not"
                        + " read: topic=" + topic + ", " + describe(connection) + ", relayDatabase=" + relay.name()
                        + "; start an outbox for each database, on its own data source");
            }
        }
    }

    private static String describe(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(DESCRIBE);
                ResultSet row = statement.executeQuery()) {
            return row.next() ? "server=" + row.getString(1) + ", database=" + row.getString(2) : "";
        }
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
