package io.tidemark.broker;

import io.tidemark.broker.internal.MemoryShare;
import io.tidemark.log.io.SystemFileSystem;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Derives the defaults of the memory settings from {@code memory.bytes}. */
final class MemoryDefaults {
    static final long MEMORY_BYTES_MIN = 16L << 20;

    private static final long BYTES_PER_CONNECTION = 4 * 1024;
    private static final long REQUEST_BYTES_MAX = 512L << 20;
    private static final long CLEANER_BYTES_MAX = 128L << 20;

    private MemoryDefaults() {}

    static long memoryBytes() {
        return Math.max(MEMORY_BYTES_MIN, Runtime.getRuntime().maxMemory() / 2);
    }

    /** Also leaves descriptors for logs and the host. */
    static int connectionsMax(long memoryBytes) {
        long byMemory = MemoryShare.CONNECTIONS.of(memoryBytes) / BYTES_PER_CONNECTION;
        return (int) Math.min(Integer.MAX_VALUE, Math.min(byMemory, SystemFileSystem.openFilesMax() / 4));
    }

    static long requestBytes(long memoryBytes) {
        return Math.min(REQUEST_BYTES_MAX, MemoryShare.REQUESTS.of(memoryBytes));
    }

    static long groupBytes(long memoryBytes) {
        return MemoryShare.GROUPS.of(memoryBytes);
    }

    static int cleanerBytes(long memoryBytes) {
        return (int) Math.min(CLEANER_BYTES_MAX, MemoryShare.CLEANER.of(memoryBytes));
    }

    /** Replaces the values of the dependent settings whose names are not given. */
    static void resolve(Map<String, Object> values, Set<String> given) {
        // A value below the minimum is reported once, not again for each dependent setting.
        long memoryBytes = Math.max(MEMORY_BYTES_MIN, BrokerSetting.MEMORY_BYTES.get(values));
        Map<String, Object> derived = new HashMap<>(Map.of(
                BrokerSetting.CONNECTIONS_MAX.name(), connectionsMax(memoryBytes),
                BrokerSetting.REQUEST_MEMORY_BYTES.name(), requestBytes(memoryBytes),
                BrokerSetting.GROUP_MEMORY_BYTES.name(), groupBytes(memoryBytes),
                BrokerSetting.CLEANER_MEMORY_BYTES.name(), cleanerBytes(memoryBytes)));
        derived.keySet().removeAll(given);
        values.putAll(derived);
    }
}
