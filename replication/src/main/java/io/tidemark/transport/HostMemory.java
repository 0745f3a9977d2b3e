package io.tidemark.transport;

import io.tidemark.log.memory.NativeMemory;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * The JVM's memory limits, which all its clients and brokers share with the application. Thread-safe.
 *
 * @param directUsedBytes the direct memory in use in the whole JVM
 */
public record HostMemory(long heapBytes, long directBytes, LongSupplier directUsedBytes) {
    /** For the simulator, whose runs must not depend on the JVM. */
    public static final HostMemory UNLIMITED = new HostMemory(1L << 40, 1L << 40, () -> 0);

    private static final String DIRECT_OPTION = "-XX:MaxDirectMemorySize=";
    private static final long RESERVE_BYTES_MAX = 256L << 20;

    /** A producer with less than this may use half of the reserve, so that large producers cannot starve it. */
    private static final long SMALL_BYTES = 1L << 20;

    public static HostMemory ofThisJvm() {
        final long heapBytes = Runtime.getRuntime().maxMemory();
        try {
            final List<String> options = ManagementFactory.getRuntimeMXBean().getInputArguments();
            for (BufferPoolMXBean pool : ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
                if (pool.getName().equals("direct")) {
                    return new HostMemory(
                            heapBytes,
                            directLimit(options, heapBytes),
                            () -> pool.getMemoryUsed() + NativeMemory.uncountedBytes());
                }
            }
        } catch (LinkageError | SecurityException | NumberFormatException e) {
            // Without these figures, only bufferBytes limits a producer.
        }
        return new HostMemory(heapBytes, UNLIMITED.directBytes, UNLIMITED.directUsedBytes);
    }

    /** Returns the limit of direct memory that these JVM options set. */
    public static long directLimit(List<String> options, long heapBytes) {
        long limit = heapBytes;
        for (String option : options) {
            if (option.startsWith(DIRECT_OPTION)) {
                final String size = option.substring(DIRECT_OPTION.length()).toLowerCase(Locale.ROOT);
                final int unit = "kmgt".indexOf(size.charAt(size.length() - 1)) + 1;
                limit = Long.parseLong(unit == 0 ? size : size.substring(0, size.length() - 1)) << (10 * unit);
            }
        }
        return limit;
    }

    /**
     * Returns whether a producer that has {@code heldBytes} of direct memory may allocate more. Half of the JVM's
     * limit, or 256 MiB if that is less, is reserved for brokers, connections and the application.
     */
    public boolean mayAllocate(long heldBytes, long bytes) {
        final long reserve = Math.min(RESERVE_BYTES_MAX, directBytes / 2);
        final long needed = bytes + (heldBytes + bytes <= SMALL_BYTES ? reserve / 2 : reserve);
        return heldBytes == 0 || directBytes - directUsedBytes.getAsLong() >= needed;
    }

    /** Returns whether a client may enlarge a read buffer. Like a small producer, it may use half of the reserve. */
    boolean mayEnlargeReads() {
        return mayAllocate(1, ReceiveBuffer.CAPACITY);
    }

    /** Returns how many futures and callbacks the incomplete sends of a producer may keep on the heap. */
    public long callbacksMax() {
        return heapBytes / 512;
    }

    /** Returns how much heap a producer may use for sends that wait outside its buffer. */
    public long waitingBytesMax() {
        return heapBytes / 32;
    }
}
