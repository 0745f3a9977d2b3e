package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.memory.Utf8;
import java.io.IOException;
import java.util.Objects;

/**
 * Converts the values of a {@link Topic}, or the commands and results of a state machine, to bytes and back. Must be
 * thread-safe, and must decode what earlier versions of the application encoded. It is never given null.
 *
 * <pre>{@code
 * ValueCodec<Order> json = ValueCodec.of(mapper::writeValueAsBytes, bytes -> mapper.readValue(bytes, Order.class));
 * }</pre>
 *
 * @param <T> the type of values
 */
public interface ValueCodec<T> {
    /** Returns the bytes of a value, in an array that the codec does not change afterwards. */
    byte[] encode(T value) throws IOException;

    /** Returns the value that {@link #encode} turned into these bytes. Must not change the array. */
    T decode(byte[] bytes) throws IOException;

    /** Returns a codec made of two functions. */
    static <T> ValueCodec<T> of(Conversion<T, byte[]> encoder, Conversion<byte[], T> decoder) {
        Objects.requireNonNull(encoder, "encoder");
        Objects.requireNonNull(decoder, "decoder");
        return new ValueCodec<>() {
            @Override
            public byte[] encode(T value) throws IOException {
                return encoder.convert(value);
            }

            @Override
            public T decode(byte[] bytes) throws IOException {
                return decoder.convert(bytes);
            }
        };
    }

    /** Returns the codec that copies arrays. */
    static ValueCodec<byte[]> bytes() {
        return of(byte[]::clone, byte[]::clone);
    }

    /** Returns the codec for text in UTF-8. It fails to decode any other bytes. */
    static ValueCodec<String> utf8() {
        return of(text -> text.getBytes(UTF_8), bytes -> {
            final String text = Utf8.decodeOrNull(bytes);
            if (text == null) {
                throw new IOException("the value is not UTF-8 text: length=" + bytes.length
                        + "; read it with ValueCodec.bytes(), or with a codec for its format");
            }
            return text;
        });
    }

    /**
     * One direction of a codec.
     *
     * @param <A> the type of the input
     * @param <B> the type of the output
     */
    @FunctionalInterface
    interface Conversion<A, B> {
        /** Converts a value. */
        B convert(A value) throws IOException;
    }
}
