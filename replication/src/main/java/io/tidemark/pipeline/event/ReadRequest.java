package io.tidemark.pipeline.event;

import io.tidemark.wire.sbe.ConsumeRequestDecoder;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The input of a FETCH or CONSUME event. The request dispatcher fills it with one of its shared decoders, which is
 * valid only during the event.
 */
public final class ReadRequest {
    private @Nullable FetchRequestDecoder fetch;
    private @Nullable ConsumeRequestDecoder consume;

    public void fill(FetchRequestDecoder request) {
        fetch = request;
    }

    public void fill(ConsumeRequestDecoder request) {
        consume = request;
    }

    void clear() {
        fetch = null;
        consume = null;
    }

    public FetchRequestDecoder fetch() {
        return Objects.requireNonNull(fetch);
    }

    public ConsumeRequestDecoder consume() {
        return Objects.requireNonNull(consume);
    }
}
