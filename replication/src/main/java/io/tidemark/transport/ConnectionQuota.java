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
        byAddress.merge(address, 1, Integer::sum);
        count++;
        return true;
    }

    /** Reverses one successful {@link #tryAcquire}. */
    public synchronized void release(String address) {
        count--;
        // Without a lambda, whose first use would allocate.
        final int held = byAddress.getOrDefault(address, 1);
        if (held == 1) {
            byAddress.remove(address);
        } else {
            byAddress.put(address, held - 1);
        }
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
