package io.tidemark.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.DeadLetter;
import io.tidemark.client.OutboxId;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.log.RecordHeaders;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A row of the outbox.
 *
 * @param cluster the id of its cluster, or the token of its writer while that cluster is unknown
 * @param record without its headers
 * @param headers as they are stored
 */
record Row(long id, long nonce, String cluster, ProducerRecord record, ByteBuffer headers) {
    /** A new record must not inherit the identity of one whose headers were forwarded. */
    private static final Set<String> RESERVED = Set.of(DeadLetter.Origin.HEADER, OutboxId.HEADER, Destination.HEADER);

    static Row read(ResultSet row) throws SQLException {
        ProducerRecord record = new ProducerRecord(
                row.getString("topic"),
                row.getObject("partition", Integer.class),
                row.getObject("timestamp_ms", Long.class),
                row.getBytes("key"),
                row.getBytes("value"),
                null);
        ByteBuffer headers = ByteBuffer.wrap(row.getBytes("headers"));
        return new Row(row.getLong("id"), row.getLong("nonce"), row.getString("cluster"), record, headers);
    }

    boolean hasToken() {
        return Destination.isToken(cluster);
    }

    /** Returns the record with the application's headers, and then its id. */
    ProducerRecord toPublish() {
        List<RecordHeader> stored = new ArrayList<>();
        for (ByteBuffer encoded = headers.duplicate(); encoded.hasRemaining(); ) {
            stored.add(new RecordHeader(Objects.requireNonNull(get(encoded)), get(encoded)));
        }
        if (!stored.isEmpty() && stored.get(0).hasKey(Destination.HEADER)) {
            return record.withHeaders(stored.subList(1, stored.size()));
        }
        // Release 0.7 stores no id. The nonce differs for a row that gets the same row id after a restore.
        stored.removeIf(Row::isReserved);
        stored.add(new OutboxId(new UUID(id, nonce)).toHeader(record));
        return record.withHeaders(stored);
    }

    /**
     * Returns a row's headers. They include the id. Each key and value
     * follows its length, which has four bytes and is -1 for null.
     */
    static byte[] encode(ProducerRecord record, String tag, UUID id) {
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        put(encoded, Destination.HEADER, tag.getBytes(UTF_8));
        RecordHeaders own = record.headers();
        if (own != null) {
            own.forEachBytes((key, value) -> {
                if (!isReserved(new RecordHeader(key, value))) {
                    put(encoded, key);
                    put(encoded, value);
                }
            });
        }
        put(encoded, OutboxId.HEADER, new OutboxId(id).toHeader(record).value());
        return encoded.toByteArray();
    }

    private static boolean isReserved(RecordHeader header) {
        return RESERVED.stream().anyMatch(header::hasKey);
    }

    private static void put(ByteArrayOutputStream encoded, String key, byte @Nullable [] value) {
        put(encoded, key.getBytes(UTF_8));
        put(encoded, value);
    }

    private static void put(ByteArrayOutputStream encoded, byte @Nullable [] bytes) {
        int length = bytes == null ? -1 : bytes.length;
        encoded.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(length).array());
        encoded.writeBytes(bytes == null ? new byte[0] : bytes);
    }

    private static byte @Nullable [] get(ByteBuffer encoded) {
        int length = encoded.getInt();
        if (length < 0) {
            return null;
        }
        byte[] bytes = new byte[length];
        encoded.get(bytes);
        return bytes;
    }
}
