package io.tidemark.client;

import io.tidemark.log.memory.Utf8;
import org.jspecify.annotations.Nullable;

/**
 * A record that a {@link Listener} has decoded for its handler.
 *
 * @param <T> the type of the value
 */
public interface Message<T> {
    /** Returns the decoded value, or null for a tombstone. */
    @Nullable
    T value();

    /** Returns the record with its position, headers and bytes. Do not change its arrays. */
    ConsumedRecord record();

    /** Returns 1 for the first attempt at this record, and one more for each attempt that it has used. */
    int attempt();

    /** Returns whether the listener stores what {@link #send} is given in one transaction with the offset. */
    boolean isTransactional();

    /** Returns the group of the listener. */
    String group();

    /**
     * Returns the key as text, or null if there is none.
     *
     * @throws IllegalStateException if the key is not UTF-8. {@link #record()} has its bytes, and {@link #forward}
     *     sends them on
     */
    default @Nullable String key() {
        final byte[] key = record().key();
        final String text = key == null ? null : Utf8.decodeOrNull(key);
        if (key != null && text == null) {
            throw new IllegalStateException("the key is not UTF-8 text: record=" + record() + ", keyLength="
                    + key.length + "; read its bytes with record().key(), or send under them with forward");
        }
        return text;
    }

    /** Like {@link #send(Topic, String, Object)}, under the key of this message, whatever its bytes are. */
    default <V> void forward(Topic<V> topic, @Nullable V value) {
        send(topic.record(null, value).withKey(record().key()));
    }

    /** Like {@link #send(ProducerRecord)}, for {@link Topic#record}. */
    default <V> void send(Topic<V> topic, @Nullable String key, @Nullable V value) {
        send(topic.record(key, value));
    }

    /**
     * Has the listener send a record once the handler has returned. If the handler throws, the record is dropped. The
     * offset of this message is committed only after the record is stored, or with it in {@linkplain
     * Listener.Builder#transactional() one transaction}.
     *
     * @param record is not copied, so do not change its arrays or headers afterwards
     * @throws IllegalStateException if the handler has returned, or has sent more than 16 MiB in this call
     */
    void send(ProducerRecord record);
}
