package io.tidemark.pipeline;

import io.tidemark.wire.sbe.ConsumeRequestDecoder;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The input of a FETCH or CONSUME event. The request dispatcher fills it with one of its shared decoders, which is valid
 * only during the event.
 */
final class ReadRequest {
    private @Nullable FetchRequestDecoder fetch;
    private @Nullable ConsumeRequestDecoder consume;

    void fill(FetchRequestDecoder request) {
        fetch = request;
    }

    void fill(ConsumeRequestDecoder request) {
        consume = request;
    }

    void clear() {
        fetch = null;
        consume = null;
    }

    FetchRequestDecoder fetch() {
        return Objects.requireNonNull(fetch);
    }

    ConsumeRequestDecoder consume() {
        return Objects.requireNonNull(consume);
    }
}
