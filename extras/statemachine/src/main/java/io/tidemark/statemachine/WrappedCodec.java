package io.tidemark.statemachine;

import io.tidemark.client.ValueCodec;
import java.io.IOException;

/** Gives a {@link ValueCodec} the type that the factories of {@link Codec} return. */
record WrappedCodec<T>(ValueCodec<T> codec) implements Codec<T> {
    @Override
    public byte[] encode(T value) throws IOException {
        return codec.encode(value);
    }

    @Override
    public T decode(byte[] bytes) throws IOException {
        return codec.decode(bytes);
    }
}
