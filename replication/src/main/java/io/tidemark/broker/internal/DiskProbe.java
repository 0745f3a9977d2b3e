package io.tidemark.broker.internal;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Writes and fsyncs a small file in the data directory at intervals. A broker would otherwise miss the failure of its
 * disk while it is idle, and while its appends go to pages that are already mapped. Maintenance thread only.
 */
public final class DiskProbe {
    static final String FILE_NAME = "tidemark.probe";
    static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);
    static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);

    /** After this many failures in a row, the disk counts as failed. */
    static final int FAILURES_MAX = 4;

    private static final long NEARLY_FULL_BYTES = 1 << 20;

    private final FileSystem files;
    private final Path directory;
    private final BiConsumer<String, Throwable> onFailed;
    private long dueNs;
    private int failures;

    public DiskProbe(FileSystem files, Path directory, long nowNs, BiConsumer<String, Throwable> onFailed) {
        this.files = files;
        this.directory = directory;
        this.onFailed = onFailed;
        this.dueNs = nowNs + INTERVAL_NS;
    }

    public void onTime(long nowNs) {
        if (nowNs - dueNs < 0 || failures == FAILURES_MAX) {
            return;
        }
        dueNs = nowNs + INTERVAL_NS;
        try {
            write(nowNs);
            failures = 0;
        } catch (NoSpaceException | NoDescriptorException shortage) {
            // The broker outlasts these, and reports them where they affect a log.
            failures = 0;
        } catch (IOException e) {
            dueNs = nowNs + RETRY_NS;
            if (failures + 1 == FAILURES_MAX) {
                onFailed.accept("the data directory cannot be written: dataDirectory=" + directory + ", cause=" + e, e);
            }
            failures++;
        }
    }

    private void write(long nowNs) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        if (failures > 0) {
            // The fault may be limited to this file, such as a wrong owner.
            files.delete(path);
        }
        try (FileHandle file = files.open(path, FileSystem.OpenMode.CREATE)) {
            file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, nowNs), 0);
            force(file);
        }
    }

    /** Some file systems report a lack of space only at the fsync. */
    private void force(FileHandle file) throws IOException {
        try {
            file.force();
        } catch (IOException e) {
            if (files.usableBytes(directory) >= NEARLY_FULL_BYTES) {
                throw e;
            }
        }
    }
}
