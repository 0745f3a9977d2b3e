package io.tidemark.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.DeadLetter;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.RecordHeaders;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A row of the outbox. */
record Row(long id, long nonce, ProducerRecord record) {
    static Row read(ResultSet row) throws SQLException {
        RecordHeaders headers = new RecordHeaders();
        ByteBuffer encoded = ByteBuffer.wrap(row.getBytes("headers"));
        while (encoded.hasRemaining()) {
            headers.add(Objects.requireNonNull(get(encoded)), get(encoded));
        }
        ProducerRecord record = new ProducerRecord(
                row.getString("topic"),
                row.getObject("partition", Integer.class),
                row.getObject("timestamp_ms", Long.class),
                row.getBytes("key"),
                row.getBytes("value"),
                headers);
        return new Row(row.getLong("id"), row.getLong("nonce"), record);
    }

    /** Writes each key and value after its length, which has four bytes and is -1 for null. */
    static byte[] encode(@Nullable RecordHeaders headers) {
        if (headers == null) {
            return new byte[0];
        }
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        headers.forEach((key, value) -> {
            // A new record must not inherit the identity of one whose headers were forwarded.
            if (!key.equals(DeadLetter.Origin.HEADER)) {
                put(encoded, key.getBytes(UTF_8));
                put(encoded, value);
            }
        });
        return encoded.toByteArray();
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
