package io.tidemark.broker.internal;

import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.security.SecurityConfig;
import io.tidemark.transport.NettyTransport;

/** Derives the defaults of the memory settings from {@code memory.bytes}. */
public final class MemoryDefaults {
    public static final long MEMORY_BYTES_MIN = 16L << 20;

    private static final long BYTES_PER_CONNECTION = 4 * 1024;
    private static final long BYTES_PER_TLS_CONNECTION = 12 * 1024;
    private static final long BYTES_PER_RECOVERY_THREAD = 1L << 20;
    private static final int RECOVERY_THREADS_MIN = 4;
    private static final int RECOVERY_THREADS_MAX = 64;
    private static final long REQUEST_BYTES_MAX = 512L << 20;
    private static final long CLEANER_BYTES_MAX = 128L << 20;

    /** A compressed batch of the default maximum size, and the window over its records. */
    private static final long CODEC_BYTES_PER_LANE = 2L << 20;

    /** The buffers of compaction for such batches. */
    private static final long COMPACTION_BUFFER_BYTES = 9L << 20;

    private MemoryDefaults() {}

    public static long memoryBytes() {
        return memoryBytes(Runtime.getRuntime().maxMemory(), NettyTransport.directMemoryMax());
    }

    /** Only requests and replies use direct memory, each at most a quarter of its limit. */
    public static long memoryBytes(long heapBytes, long directBytes) {
        return Math.max(MEMORY_BYTES_MIN, 2 * Math.min(heapBytes / 4, directBytes));
    }

    public static long bytesPerConnection(SecurityConfig security) {
        return security.keyStore().isPresent() ? BYTES_PER_TLS_CONNECTION : BYTES_PER_CONNECTION;
    }

    /** Also leaves descriptors for logs and the host. */
    public static int connectionsMax(long memoryBytes, SecurityConfig security) {
        long byMemory = MemoryShare.CONNECTIONS.of(memoryBytes) / bytesPerConnection(security);
        return (int) Math.min(Integer.MAX_VALUE, Math.min(byMemory, SystemFileSystem.openFilesMax() / 4));
    }

    /** Requests from the Kafka port wait in direct memory. */
    public static long requestBytes(long memoryBytes) {
        long byDirectMemory = Math.max(1 << 20, NettyTransport.directMemoryMax() / 4);
        return Math.min(Math.min(REQUEST_BYTES_MAX, byDirectMemory), MemoryShare.REQUESTS.of(memoryBytes));
    }

    /** Most of it can be direct memory, which requests, logs and the host need too. */
    public static long replyBytes(long memoryBytes, int lanes) {
        long share = MemoryShare.REPLIES.of(memoryBytes);
        return Math.min(share - workingBytes(memoryBytes, lanes), NettyTransport.directMemoryMax() / 4);
    }

    /**
     * Returns what is set aside for the lanes' codecs and for compaction's buffers. Those cannot wait for memory, so it
     * is taken from the replies, which can.
     */
    public static long workingBytes(long memoryBytes, int lanes) {
        long needed = lanes * CODEC_BYTES_PER_LANE + COMPACTION_BUFFER_BYTES;
        return Math.min(needed, MemoryShare.REPLIES.of(memoryBytes) / 10 * 3);
    }

    public static long groupBytes(long memoryBytes) {
        return MemoryShare.GROUPS.of(memoryBytes);
    }

    public static long transactionalIdBytes(long memoryBytes) {
        return MemoryShare.TRANSACTIONAL_IDS.of(memoryBytes);
    }

    public static int cleanerBytes(long memoryBytes) {
        return (int) Math.min(CLEANER_BYTES_MAX, MemoryShare.CLEANER.of(memoryBytes));
    }

    /** Each thread may take 256 KiB of direct memory, and all together an eighth of its limit. */
    public static int recoveryThreads(long memoryBytes) {
        long threads = Math.min(memoryBytes, NettyTransport.directMemoryMax() / 2) / BYTES_PER_RECOVERY_THREAD;
        return (int) Math.max(RECOVERY_THREADS_MIN, Math.min(RECOVERY_THREADS_MAX, threads));
    }
}
