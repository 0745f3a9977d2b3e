package io.tidemark.coordination.local;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The file operations of a durable store, abstracted so that tests can fail each one. Not thread-safe. */
interface StoreDirectory extends AutoCloseable {
    /** An append-only file. */
    interface Output extends AutoCloseable {
        void write(byte[] bytes) throws IOException;

        void force() throws IOException;

        @Override
        void close() throws IOException;
    }

    String path();

    /**
     * Creates the directory if missing and locks it. Returns false if another store, in any process, holds the lock.
     */
    boolean tryLock() throws IOException;

    /** Returns the contents of a file, or null if it does not exist. */
    byte @Nullable [] read(String name) throws IOException;

    /** Creates or truncates a file. */
    Output create(String name) throws IOException;

    /** Renames a file atomically, replacing the target. */
    void rename(String from, String to) throws IOException;

    /** Fsyncs the directory. */
    void force() throws IOException;

    /** Releases the lock. Idempotent. */
    @Override
    void close() throws IOException;
}
