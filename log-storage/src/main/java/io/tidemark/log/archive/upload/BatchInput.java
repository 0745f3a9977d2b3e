package io.tidemark.log.archive.upload;

import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Reads the batches of a log in order. Used by one thread at a time. */
public interface BatchInput extends AutoCloseable {
    /** Returns batches from the first that ends above an offset, valid until the next call, or null at the end. */
    @Nullable
    DirectBuffer read(long offset);

    @Override
    default void close() {}
}
