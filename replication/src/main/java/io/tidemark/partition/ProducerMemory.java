package io.tidemark.partition;

import java.util.List;
import java.util.stream.Stream;

/** The memory for the producer tables of a broker, divided evenly among its lanes. Thread-safe. */
public final class ProducerMemory {
    private final long bytesPerLane;
    private final List<ProducerPool> pools;

    public ProducerMemory(long bytesMax, int lanes) {
        bytesPerLane = bytesMax / lanes;
        pools = Stream.generate(() -> new ProducerPool(bytesPerLane))
                .limit(lanes)
                .toList();
    }

    /** Returns a pool for a table that no lane owns yet. */
    ProducerPool newPool() {
        return new ProducerPool(bytesPerLane);
    }

    ProducerPool ofLane(int lane) {
        return pools.get(lane);
    }

    public long usedBytes() {
        return pools.stream().mapToLong(ProducerPool::usedBytes).sum();
    }

    public long evictions() {
        return pools.stream().mapToLong(ProducerPool::evictions).sum();
    }
}
