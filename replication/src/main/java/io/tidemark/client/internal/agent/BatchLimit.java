package io.tidemark.client.internal.agent;

import io.tidemark.wire.BatchSizeLimit;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The batch size that every broker accepts, from their handshakes. The client thread writes; any thread may read. */
public final class BatchLimit {
    /** The highest {@code batch.bytes.max} that a broker can have. */
    public static final int HIGHEST_BYTES = BatchSizeLimit.HIGHEST_BYTES;

    /** The default {@code batch.bytes.max}, assumed until the first handshake. */
    static final int DEFAULT_BYTES = 1 << 20;

    private final Map<Integer, Integer> byBroker = new HashMap<>();
    private volatile int bytes = DEFAULT_BYTES;
    private volatile boolean isKnown;

    public void report(int brokerId, int batchBytesMax) {
        byBroker.put(brokerId, batchBytesMax);
        bytes = Collections.min(byBroker.values());
        isKnown = true;
    }

    /** Whether any broker has reported its limit. */
    public boolean isKnown() {
        return isKnown;
    }

    /** Whether each of these brokers has completed a handshake. Client thread only. */
    public boolean includes(List<Integer> brokerIds) {
        return byBroker.keySet().containsAll(brokerIds);
    }

    public int bytes() {
        return bytes;
    }
}
