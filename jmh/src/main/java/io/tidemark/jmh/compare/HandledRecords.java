package io.tidemark.jmh.compare;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.IntStream;

/** Counts how often each record was handled. Processes share the counts in a mapped file, so a kill loses none. */
final class HandledRecords {
    private static final int RECORDS_MAX = 1 << 16;
    private static final int DISTINCT = RECORDS_MAX;
    private static final int CALLS = RECORDS_MAX + 1;
    private static final VarHandle INTS = MethodHandles.byteBufferViewVarHandle(int[].class, ByteOrder.nativeOrder());

    private final ByteBuffer counts;

    HandledRecords(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            counts = channel.map(FileChannel.MapMode.READ_WRITE, 0, (CALLS + 1L) * Integer.BYTES);
        }
    }

    void add(int record) {
        if (increment(record) == 0) {
            increment(DISTINCT);
        }
        increment(CALLS);
    }

    /** Returns how many records were handled at least once. A kill can leave this a little too low. */
    int distinct() {
        return get(DISTINCT);
    }

    int calls() {
        return get(CALLS);
    }

    int repeats() {
        return IntStream.range(0, RECORDS_MAX)
                .map(record -> Math.max(0, get(record) - 1))
                .sum();
    }

    boolean hasAll(int records) {
        return IntStream.range(0, records).allMatch(record -> get(record) > 0);
    }

    private int increment(int index) {
        return (int) INTS.getAndAdd(counts, index * Integer.BYTES, 1);
    }

    private int get(int index) {
        return (int) INTS.getVolatile(counts, index * Integer.BYTES);
    }
}
