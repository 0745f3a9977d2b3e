package io.tidemark.statemachine;

import io.tidemark.client.ValueCodec;
import java.io.IOException;

/**
 * Converts commands or results to bytes and back. It adds nothing to {@link ValueCodec}, so one codec can serve state
 * machines and topics.
 *
 * <pre>{@code
 * Codec<Order> orders = Codec.of(mapper::writeValueAsBytes, bytes -> mapper.readValue(bytes, Order.class));
 * }</pre>
 *
 * @param <T> the type of values
 */
public interface Codec<T> extends ValueCodec<T> {
    @Override
    byte[] encode(T value) throws IOException;

    @Override
    T decode(byte[] bytes) throws IOException;

    /** Returns a codec made of two functions. */
    static <T> Codec<T> of(Conversion<T, byte[]> encoder, Conversion<byte[], T> decoder) {
        return new WrappedCodec<>(ValueCodec.of(encoder, decoder));
    }

    /** Returns the codec that copies arrays. */
    static Codec<byte[]> bytes() {
        return new WrappedCodec<>(ValueCodec.bytes());
    }

    /** Returns the codec for text in UTF-8. */
    static Codec<String> utf8() {
        return new WrappedCodec<>(ValueCodec.utf8());
    }

    /**
     * One direction of a codec.
     *
     * @param <A> the type of the input
     * @param <B> the type of the output
     */
    @FunctionalInterface
    interface Conversion<A, B> extends ValueCodec.Conversion<A, B> {
        @Override
        B convert(A value) throws IOException;
    }
}
