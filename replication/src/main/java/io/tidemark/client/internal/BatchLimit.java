package io.tidemark.client.internal;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/** The batch size that every broker accepts, from their handshakes. The client thread writes; any thread may read. */
final class BatchLimit {
    /** The highest {@code batch.bytes.max} that a broker can have. */
    static final int HIGHEST_BYTES = 15 << 20;

    /** The default {@code batch.bytes.max}, assumed for a broker that does not report its own. */
    static final int DEFAULT_BYTES = 1 << 20;

    private final Map<Integer, Integer> byBroker = new HashMap<>();
    private volatile int bytes = DEFAULT_BYTES;

    void report(int brokerId, int batchBytesMax) {
        byBroker.put(brokerId, batchBytesMax);
        bytes = Collections.min(byBroker.values());
    }

    int bytes() {
        return bytes;
    }
}
