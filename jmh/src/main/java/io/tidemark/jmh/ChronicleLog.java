package io.tidemark.jmh;

import java.nio.file.Path;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.queue.RollCycles;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;

/** A Chronicle queue for comparison, without fsync, batches or checksums. One thread may append while one reads. */
final class ChronicleLog implements AutoCloseable {
    private final ChronicleQueue queue;
    private final ExcerptAppender appender;
    private final Bytes<?> value;
    private final Bytes<?> read;
    private @Nullable ExcerptTailer tailer;
    private long firstIndex = Long.MAX_VALUE;

    ChronicleLog(Path directory, int valueBytes) {
        this(directory, valueBytes, RollCycles.FAST_DAILY.defaultIndexSpacing());
    }

    /** Indexes one record in {@code indexSpacing}. */
    ChronicleLog(Path directory, int valueBytes, int indexSpacing) {
        queue = SingleChronicleQueueBuilder.binary(directory)
                .rollCycle(RollCycles.FAST_DAILY)
                .indexSpacing(indexSpacing)
                .build();
        appender = queue.createAppender();
        value = Bytes.allocateDirect(new byte[valueBytes]);
        read = Bytes.allocateDirect(valueBytes);
        read.singleThreadedCheckDisabled(true);
    }

    private ExcerptTailer tailer() {
        if (tailer == null) {
            tailer = queue.createTailer();
            tailer.singleThreadedCheckDisabled(true);
        }
        return tailer;
    }

    void append(int count) {
        for (int i = 0; i < count; i++) {
            appender.writeBytes(value);
        }
    }

    /** Appends a record that starts with a number. */
    void appendStamped(long stamp) {
        appender.writeBytes(value.writeLong(0, stamp));
    }

    /** Returns the number at the start of the record that was read last. */
    long stamp() {
        return read.readLong(0);
    }

    /** Reads the next record, and returns whether there was one. */
    boolean poll() {
        return tailer().readBytes(read.clear());
    }

    /** Reads the next record, wrapping around at the end, and returns its size. */
    long next() {
        if (!poll()) {
            tailer().toStart();
            poll();
        }
        return read.readRemaining();
    }

    /** Reads the record with this zero-based index and returns its size. */
    long at(long number) {
        if (firstIndex == Long.MAX_VALUE) {
            // Known as soon as there is a record.
            firstIndex = queue.firstIndex();
        }
        if (!tailer().moveToIndex(firstIndex + number) || !poll()) {
            throw new IllegalStateException("no record: number=" + number + ", firstIndex=" + firstIndex);
        }
        return read.readRemaining();
    }

    @Override
    public void close() {
        CloseHelper.close(tailer);
        appender.close();
        queue.close();
        value.releaseLast();
        read.releaseLast();
    }
}
