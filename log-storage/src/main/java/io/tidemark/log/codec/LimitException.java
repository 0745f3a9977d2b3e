package io.tidemark.log.codec;

import java.io.IOException;

/** The compressed bytes may be well-formed, but they exceed a limit. The message has the name=value details. */
final class LimitException extends IOException {
    private static final long serialVersionUID = 1L;

    LimitException(String details) {
        super(details);
    }

    static LimitException ofSize(int bytesMax) {
        return new LimitException("decompressedBytesMax=" + bytesMax);
    }
}
