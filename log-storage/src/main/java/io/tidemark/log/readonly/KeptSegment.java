package io.tidemark.log.readonly;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.runtime.Job;
import io.tidemark.log.runtime.Scheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.agrona.CloseHelper;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one segment open for all tails of a log. An open file holds its space after the writer has deleted it, so a job
 * closes it once no tail has asked for it by name for a second. Reads of a closed handle throw. Thread-safe.
 */
public final class KeptSegment {
    private static final long IDLE_NS = 1_000_000_000;

    private final FileSystem fileSystem;
    private final Scheduler scheduler;
    private final NanoClock clock;

    // Guarded by this.
    private @Nullable FileHandle file;
    private @Nullable Object key;
    private @Nullable Job job;
    private long usedNs;
    private boolean isClosed;

    public KeptSegment(FileSystem fileSystem, Scheduler scheduler, NanoClock clock) {
        this.fileSystem = fileSystem;
        this.scheduler = scheduler;
        this.clock = clock;
    }

    /**
     * Returns the file that has this name now. Returns null if it has a truncation marker, because removed batches then
     * follow its end, and on Windows, where the writer could not delete an open file.
     */
    synchronized @Nullable FileHandle open(Path path, Path marker) throws IOException {
        if (isClosed || fileSystem.isWindows() || fileSystem.exists(marker)) {
            return null;
        }
        if (job == null) {
            job = scheduler.add(KeptSegment.class, this::closeIfIdle);
            scheduler.wake(job);
        }
        usedNs = clock.nanoTime();
        final Object current = fileSystem.fileKey(path);
        if (key == null || !key.equals(current)) {
            release();
            file = fileSystem.open(path, FileSystem.OpenMode.READ);
            // The key of a file that was replaced meanwhile could come back for another one.
            key = Objects.equals(current, fileSystem.fileKey(path)) ? current : null;
        }
        return file;
    }

    private synchronized long closeIfIdle() {
        if (job != null && clock.nanoTime() - usedNs >= IDLE_NS) {
            release();
            scheduler.cancel(job);
            job = null;
        }
        return IDLE_NS;
    }

    private void release() {
        CloseHelper.quietClose(file);
        file = null;
        key = null;
    }

    public void close() {
        final Job last;
        synchronized (this) {
            isClosed = true;
            release();
            last = job;
        }
        if (last != null) {
            // Outside the monitor, because it waits for a run of the job.
            scheduler.cancel(last);
        }
    }
}
