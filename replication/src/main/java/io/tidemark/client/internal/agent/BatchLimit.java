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

    /** The default {@code batch.bytes.max}, assumed for a broker that does not report its own. */
    static final int DEFAULT_BYTES = 1 << 20;

    private final Map<Integer, Integer> byBroker = new HashMap<>();
    private volatile int bytes = DEFAULT_BYTES;
    private volatile boolean isKnown;

    /** A limit of 0 or less stands for a broker that reports none. */
    public void report(int brokerId, int batchBytesMax) {
        byBroker.put(brokerId, batchBytesMax);
        bytes = byBroker.values().stream()
                .mapToInt(limit -> limit > 0 ? limit : DEFAULT_BYTES)
                .min()
                .orElseThrow();
        isKnown = Collections.min(byBroker.values()) > 0;
    }

    /** Whether every broker so far has reported its limit. */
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
