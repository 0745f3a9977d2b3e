package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.HeaderCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** A zero-copy view of a record in its batch. Valid only during {@link RecordHandler#onRecord}. */
public interface RecordView {
    /** The length of a null key or value. */
    int ABSENT = -1;

    /** Returns the topic name. */
    String topic();

    /** Returns the partition number. */
    int partition();

    /** Returns the record's offset. */
    long offset();

    /** Returns the epoch of the leader that appended the record, or -1 if it is unknown. */
    int leaderEpoch();

    /** Returns whether the record was sent in a transaction, whatever the outcome of that transaction. */
    boolean isTransactional();

    /** Returns the record's timestamp in epoch milliseconds. */
    long timestamp();

    /** Returns the buffer that holds the key and value, among other records. Do not modify or retain it. */
    DirectBuffer buffer();

    /** Returns the index of the key in {@link #buffer()}; undefined if there is no key. */
    int keyIndex();

    /** Returns the key length in bytes, or {@link #ABSENT}. */
    int keyLength();

    /** Returns the index of the value in {@link #buffer()}; undefined if there is no value. */
    int valueIndex();

    /** Returns the value length in bytes, or {@link #ABSENT}. */
    int valueLength();

    /** Returns the number of headers. */
    int headersCount();

    /**
     * Returns a cursor over the headers, in the order they were added. Each call resets the same cursor to before the
     * first header.
     */
    HeaderCursor headers();

    /** Returns a copy of the key, or null if there is none. */
    default byte @Nullable [] key() {
        return copy(keyIndex(), keyLength());
    }

    /** Returns a copy of the value, or null if there is none. */
    default byte @Nullable [] value() {
        return copy(valueIndex(), valueLength());
    }

    /** Like {@link ConsumedRecord#header}. Returns a copy, and moves the cursor of {@link #headers()}. */
    default byte @Nullable [] header(String headerKey) {
        final byte[] wanted = headerKey.getBytes(UTF_8);
        byte[] last = null;
        final HeaderCursor cursor = headers();
        while (cursor.next()) {
            if (Arrays.equals(cursor.keyBytes(), wanted)) {
                last = cursor.value();
            }
        }
        return last;
    }

    /** Returns a copy of the whole record, which stays valid after the handler has returned. */
    default ConsumedRecord toRecord() {
        List<RecordHeader> copies = List.of();
        if (headersCount() > 0) {
            copies = new ArrayList<>();
            final HeaderCursor cursor = headers();
            while (cursor.next()) {
                copies.add(new RecordHeader(cursor.keyBytes(), cursor.value()));
            }
        }
        return new ConsumedRecord(
                new RecordPosition(topic(), partition(), offset()), leaderEpoch(), timestamp(), key(), value(), copies);
    }

    private byte @Nullable [] copy(int index, int length) {
        if (length == ABSENT) {
            return null;
        }
        byte[] bytes = new byte[length];
        buffer().getBytes(index, bytes);
        return bytes;
    }
}
