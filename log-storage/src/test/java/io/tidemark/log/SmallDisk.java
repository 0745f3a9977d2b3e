package io.tidemark.log;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.agrona.concurrent.EpochClock;

/** A disk in memory that reports its size and free space, and that another program can fill. */
final class SmallDisk extends ForwardingFileSystem {
    private final MemoryFileSystem memory;
    private final EpochClock clock;
    private final AtomicInteger copies = new AtomicInteger();
    private volatile long totalBytes;
    private volatile long limitBytes;

    SmallDisk(long totalBytes, int mappedBytesMin, TestTime time) {
        this(new MemoryFileSystem(mappedBytesMin), time);
        resize(totalBytes);
    }

    private SmallDisk(MemoryFileSystem memory, TestTime time) {
        super(memory);
        this.memory = memory;
        clock = time.epochClock();
    }

    /** Like a move of the files to a disk of this size. */
    void resize(long bytes) {
        totalBytes = bytes;
        leaveFree(bytes - usedBytes());
    }

    /** Lets another program take, or give back, all but this much of the free space. */
    void leaveFree(long bytes) {
        limitBytes = Math.min(totalBytes, usedBytes() + bytes);
        memory.limit(limitBytes, Integer.MAX_VALUE);
    }

    long usedBytes() {
        return memory.usedBytes();
    }

    /** Counts the copies that compaction has begun. */
    int copies() {
        return copies.get();
    }

    @Override
    public FileHandle open(Path path, OpenMode mode) throws IOException {
        if (mode == OpenMode.CREATE_NEW && path.toString().endsWith(LogFile.CLEANED.text())) {
            copies.incrementAndGet();
        }
        return super.open(path, mode);
    }

    @Override
    public long usableBytes(Path directory) {
        return Math.max(0, limitBytes - usedBytes());
    }

    @Override
    public long totalBytes(Path directory) {
        return totalBytes;
    }

    /** The files have no times, and the present is a safe upper bound. */
    @Override
    public long lastModifiedMs(Path path) {
        return clock.time();
    }
}
