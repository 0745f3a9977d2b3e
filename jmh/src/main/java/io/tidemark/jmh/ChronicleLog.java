package io.tidemark.jmh;

import java.nio.file.Path;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.queue.RollCycles;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;

/** A Chronicle queue for comparison, without fsync, batches or checksums. Not thread-safe. */
final class ChronicleLog implements AutoCloseable {
    private final ChronicleQueue queue;
    private final ExcerptAppender appender;
    private final ExcerptTailer tailer;
    private final Bytes<?> value;
    private final Bytes<?> read;
    private long firstIndex = Long.MAX_VALUE;

    ChronicleLog(Path directory, int valueBytes) {
        queue = SingleChronicleQueueBuilder.binary(directory)
                .rollCycle(RollCycles.FAST_DAILY)
                .build();
        appender = queue.createAppender();
        tailer = queue.createTailer();
        value = Bytes.allocateDirect(new byte[valueBytes]);
        read = Bytes.allocateDirect(valueBytes);
    }

    void append(int count) {
        for (int i = 0; i < count; i++) {
            appender.writeBytes(value);
        }
    }

    /** Reads the next record, wrapping around at the end, and returns its size. */
    long next() {
        read.clear();
        if (!tailer.readBytes(read)) {
            tailer.toStart();
            tailer.readBytes(read);
        }
        return read.readRemaining();
    }

    /** Reads the record with this zero-based index and returns its size. */
    long at(long number) {
        if (firstIndex == Long.MAX_VALUE) {
            // Known as soon as there is a record.
            firstIndex = queue.firstIndex();
        }
        if (!tailer.moveToIndex(firstIndex + number)) {
            throw new IllegalStateException("no record: number=" + number + ", firstIndex=" + firstIndex);
        }
        read.clear();
        tailer.readBytes(read);
        return read.readRemaining();
    }

    @Override
    public void close() {
        tailer.close();
        appender.close();
        queue.close();
        value.releaseLast();
        read.releaseLast();
    }
}
