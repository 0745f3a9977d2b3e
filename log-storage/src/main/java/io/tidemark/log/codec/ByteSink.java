package io.tidemark.log.codec;

import org.agrona.DirectBuffer;

/** Receives bytes in pieces, each valid only during the call. */
@FunctionalInterface
public interface ByteSink {
    ByteSink DISCARD = (buffer, index, length) -> {};

    void accept(DirectBuffer buffer, int index, int length);
}
