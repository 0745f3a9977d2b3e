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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes and fsyncs a small file in the data directory at intervals. A broker would otherwise miss the failure of its
 * disk while it is idle, and while its appends go to pages that are already mapped. Maintenance thread only.
 */
public final class DiskProbe {
    static final String FILE_NAME = "tidemark.probe";
    static final String LOCK_FILE_NAME = ".lock";
    static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);
    static final long RETRY_NS = TimeUnit.SECONDS.toNanos(1);

    /** After this many failures in a row, the broker is fenced until a write succeeds. */
    static final int FAILURES_TO_FENCE = 4;

    /** After this many failures in a row, the disk counts as dead. They take about a minute. */
    static final int FAILURES_MAX = 60;

    private static final long NEARLY_FULL_BYTES = 1 << 20;

    private final FileSystem files;
    private final Path directory;
    private final Consumer<@Nullable String> onProblem;
    private final BiConsumer<String, Throwable> onFailed;
    private final Identity original;
    private long dueNs;
    private int failures;

    /** The lock file stays open, so no other file can take its key. */
    private record Identity(String mountId, @Nullable Object lockKey) {}

    /**
     * Creates a probe for a directory that this process has locked.
     *
     * @param onProblem receives the reason to fence the broker, and null when the directory can be written again
     * @param onFailed called at most once, when the broker cannot continue with this directory
     */
    public DiskProbe(
            FileSystem files,
            Path directory,
            long nowNs,
            Consumer<@Nullable String> onProblem,
            BiConsumer<String, Throwable> onFailed) {
        this.files = files;
        this.directory = directory;
        this.onProblem = onProblem;
        this.onFailed = onFailed;
        this.original = identity();
        this.dueNs = nowNs + INTERVAL_NS;
    }

    public void onTime(long nowNs) {
        if (nowNs - dueNs < 0 || failures == FAILURES_MAX) {
            return;
        }
        dueNs = nowNs + INTERVAL_NS;
        try {
            write(nowNs);
            succeeded();
        } catch (NoSpaceException | NoDescriptorException shortage) {
            // The broker outlasts these, and reports them where they affect a log.
            if (failures < FAILURES_TO_FENCE || shortage instanceof NoSpaceException) {
                succeeded();
            }
        } catch (IOException e) {
            dueNs = nowNs + RETRY_NS;
            if (failures + 1 == FAILURES_TO_FENCE) {
                onProblem.accept(problem(e));
            } else if (failures + 1 == FAILURES_MAX) {
                onFailed.accept(problem(e), e);
            }
            failures++;
        }
    }

    private String problem(IOException cause) {
        return "the data directory cannot be written: dataDirectory=" + directory + ", cause=" + cause;
    }

    private void succeeded() {
        if (failures < FAILURES_TO_FENCE) {
            failures = 0;
        } else if (identity().equals(original)) {
            onProblem.accept(null);
            failures = 0;
        } else {
            // The open logs and the lock belong to files that the path no longer leads to.
            IOException replaced = new IOException(
                    "the data directory was replaced or mounted again while the broker ran: dataDirectory="
                            + directory);
            onFailed.accept(String.valueOf(replaced.getMessage()), replaced);
            failures = FAILURES_MAX;
        }
    }

    private Identity identity() {
        String mountId = files.mountId(directory);
        try {
            return new Identity(mountId, files.fileKey(directory.resolve(LOCK_FILE_NAME)));
        } catch (IOException unknown) {
            return new Identity(mountId, null);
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
