package io.tidemark.tools.demo;

import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.Shutdown;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** The working directory of a run. Thread-safe. */
final class RunDirectory {
    private final Path path;
    private final boolean isKept;
    private final boolean isNew;
    private final AtomicBoolean isCleaned = new AtomicBoolean();
    private volatile boolean isUsed;

    private RunDirectory(Path path, boolean isKept, boolean isNew) {
        this.path = path;
        this.isKept = isKept;
        this.isNew = isNew;
    }

    static RunDirectory temporary() {
        return new RunDirectory(Directories.createTemporary("tidemark-demo-"), false, true);
    }

    /** Uses a new or empty directory that remains after the run. */
    static RunDirectory kept(Path path) {
        return new RunDirectory(path, true, Directories.createEmpty(path));
    }

    Path path() {
        return path;
    }

    /** Records that the brokers have started, so their files are kept even if a later step fails. */
    void onUsed() {
        isUsed = true;
    }

    /**
     * Runs the steps, then closes the cluster and deletes the directory unless it was used and should be kept. After a
     * signal the directory is always deleted.
     */
    boolean runAndCleanUp(Cluster cluster, ProgressPrinter printer, BooleanSupplier steps) {
        Shutdown hook = Shutdown.onSignal(() -> {
            printer.mute();
            cluster.destroy();
            cleanUp(cluster, false);
        });
        try {
            return steps.getAsBoolean();
        } finally {
            printer.eraseProgress();
            cleanUp(cluster, isKept && isUsed);
            hook.close();
        }
    }

    /** Cleans up once, from either the run's thread or the shutdown hook. */
    private void cleanUp(Cluster cluster, boolean keepsFiles) {
        if (isCleaned.compareAndSet(false, true)) {
            try {
                cluster.close();
            } finally {
                if (!keepsFiles) {
                    delete();
                }
            }
        }
    }

    /** Deletes the directory, or empties it if it existed before the run. */
    private void delete() {
        Directories.delete(path);
        if (!isNew) {
            Directories.create(path);
        }
    }
}
