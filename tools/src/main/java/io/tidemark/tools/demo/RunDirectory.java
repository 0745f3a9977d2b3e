package io.tidemark.tools.demo;

import io.tidemark.tools.system.Directories;
import java.nio.file.Path;

/** The folder of a run. Any thread. */
final class RunDirectory implements AutoCloseable {
    private final Path path;
    private final boolean isKept;
    private final boolean isNew;
    private volatile boolean isUsed;

    private RunDirectory(Path path, boolean isKept, boolean isNew) {
        this.path = path;
        this.isKept = isKept;
        this.isNew = isNew;
    }

    /**
     * A folder that goes with the run.
     *
     * @return a fresh one among the temporary files
     */
    static RunDirectory temporary() {
        return new RunDirectory(Directories.createTemporary("tidemark-demo-"), false, true);
    }

    /**
     * A folder that stays.
     *
     * @param path a new or empty folder
     * @return the folder, made if it was absent
     */
    static RunDirectory kept(Path path) {
        return new RunDirectory(path, true, Directories.createEmpty(path));
    }

    /**
     * Where it is.
     *
     * @return the path
     */
    Path path() {
        return path;
    }

    /** The brokers have started: what they leave is worth keeping, also if a later step fails. */
    void onUsed() {
        isUsed = true;
    }

    /** Removes it, as it was before: a folder that was there already stays, empty. */
    void delete() {
        Directories.delete(path);
        if (!isNew) {
            Directories.create(path);
        }
    }

    /** Removes it unless it is to be kept and was used. */
    @Override
    public void close() {
        if (!isKept || !isUsed) {
            delete();
        }
    }
}
