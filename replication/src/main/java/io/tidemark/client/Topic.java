package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The name of a topic and the codec of its values. Creating one does not create the topic. Immutable.
 *
 * @param <T> the type of values
 */
public final class Topic<T> {
    private final String name;
    private final ValueCodec<T> codec;

    private Topic(String name, ValueCodec<T> codec) {
        // The constructor validates the name.
        this.name = new TopicPartition(name, 0).topic();
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    /**
     * Returns a topic.
     *
     * @throws IllegalArgumentException if no topic can have this name
     */
    public static <T> Topic<T> of(String name, ValueCodec<T> codec) {
        return new Topic<>(name, codec);
    }

    /** Returns the topic name. */
    public String name() {
        return name;
    }

    /** Returns the codec of the values. */
    public ValueCodec<T> codec() {
        return codec;
    }

    /**
     * Returns a record for this topic, to which the caller can add headers or a partition.
     *
     * @param key is encoded as UTF-8; may be null
     * @param value null makes a tombstone
     * @throws IllegalArgumentException if the codec cannot encode the value
     */
    public ProducerRecord record(@Nullable String key, @Nullable T value) {
        try {
            // A null from the codec must not become a tombstone, which deletes the key.
            final byte[] bytes =
                    value == null ? null : Objects.requireNonNull(codec.encode(value), "the codec returned null");
            return new ProducerRecord(name, key == null ? null : key.getBytes(UTF_8), bytes);
        } catch (IOException | RuntimeException e) {
            throw new IllegalArgumentException("cannot encode a value: topic=" + name + ", cause=" + e, e);
        }
    }

    @Override
    public String toString() {
        return "Topic[" + name + "]";
    }
}
