package io.tidemark.jmh;

import java.nio.file.Path;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.queue.RollCycles;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;

/**
 * The peer: a queue of Chronicle, without fsync. It has no batches and no checksum: a record is its value. Not
 * thread-safe.
 */
final class ChronicleLog implements AutoCloseable {
    private final ChronicleQueue queue;
    private final ExcerptAppender appender;
    private final ExcerptTailer tailer;
    private final Bytes<?> value;
    private final Bytes<?> read;
    private long firstIndex = Long.MAX_VALUE;

    /**
     * Opens a queue.
     *
     * @param directory of it, made when it is not there
     * @param valueBytes bytes of each value
     */
    ChronicleLog(Path directory, int valueBytes) {
        queue = SingleChronicleQueueBuilder.binary(directory)
                .rollCycle(RollCycles.FAST_DAILY)
                .build();
        appender = queue.createAppender();
        tailer = queue.createTailer();
        value = Bytes.allocateDirect(new byte[valueBytes]);
        read = Bytes.allocateDirect(valueBytes);
    }

    /**
     * Appends records.
     *
     * @param count of them
     */
    void append(int count) {
        for (int i = 0; i < count; i++) {
            appender.writeBytes(value);
        }
    }

    /**
     * Reads the next record; after the last one comes the first.
     *
     * @return bytes of its value
     */
    long next() {
        read.clear();
        if (!tailer.readBytes(read)) {
            tailer.toStart();
            tailer.readBytes(read);
        }
        return read.readRemaining();
    }

    /**
     * Reads one record.
     *
     * @param number of it, from 0
     * @return bytes of its value
     */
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
