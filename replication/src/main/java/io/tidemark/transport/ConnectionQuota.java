package io.tidemark.transport;

import java.util.HashMap;
import java.util.Map;

/** Counts a broker's client connections, in total and by IP address. Thread-safe. */
public final class ConnectionQuota {
    private final int max;
    private final int perAddressMax;
    private final Map<String, Integer> byAddress = new HashMap<>();
    private int count;
    private long rejections;

    public ConnectionQuota(int max, int perAddressMax) {
        this.max = max;
        this.perAddressMax = perAddressMax;
    }

    /** Counts a connection, or returns false if that would exceed a limit. */
    public synchronized boolean tryAcquire(String address) {
        if (count >= max || byAddress.getOrDefault(address, 0) >= perAddressMax) {
            rejections++;
            return false;
        }
        count++;
        byAddress.merge(address, 1, Integer::sum);
        return true;
    }

    /** Reverses one successful {@link #tryAcquire}. */
    public synchronized void release(String address) {
        count--;
        byAddress.computeIfPresent(address, (key, held) -> held == 1 ? null : held - 1);
    }

    public synchronized int count() {
        return count;
    }

    public synchronized long rejections() {
        return rejections;
    }

    public int max() {
        return max;
    }

    @Override
    public synchronized String toString() {
        return "connections=" + count + ", max=" + max + ", perAddressMax=" + perAddressMax;
    }
}
