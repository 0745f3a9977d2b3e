package io.tidemark.log.segment;

import io.tidemark.log.StorageException;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.internal.Denials;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The file from which readers copy a segment that is not mapped. It is opened on demand, and can be closed during a
 * read, so that no reader keeps it from being replaced or deleted. Thread-safe; the monitor is not held during a read.
 */
final class SegmentSource {
    /** Bounds the direct buffer that the JDK keeps per thread for reads into the heap. */
    private static final int READ_BYTES_MAX = 128 << 10;

    /** Whether and how the file may be read. */
    enum State {
        /** The file is opened by its name. */
        NAMED,
        /** The file stays open, because it may be renamed. */
        HELD,
        /** The file is being replaced, and readers wait for the outcome. */
        SUSPENDED,
        /** The log has a view without this segment, or is closed. */
        ENDED
    }

    private final Segment segment;
    private final FileSystem fileSystem;
    private State state = State.NAMED;
    private @Nullable FileHandle handle;

    /** See {@link Segment#markLoaded}. */
    volatile long loadedOffset = -1;

    SegmentSource(Segment segment, FileSystem fileSystem) {
        this.segment = segment;
        this.fileSystem = fileSystem;
    }

    /** Fills the rest of a buffer with bytes that are below the segment's size, and returns their number. */
    int read(ByteBuffer into, long position) {
        final int length = into.remaining();
        int done = 0;
        while (done < length) {
            final int bytes = Math.min(READ_BYTES_MAX, length - done);
            final FileHandle file = open();
            try {
                if (file.read(into.slice(into.position() + done, bytes), position + done) < bytes) {
                    throw Segment.tooShort(segment.path(), file.size(), segment.size());
                }
                done += bytes;
            } catch (final IOException e) {
                if (isCurrent(file)) {
                    throw unreadable(e);
                }
            }
        }
        return length;
    }

    private synchronized boolean isCurrent(FileHandle file) {
        return file.equals(handle);
    }

    private synchronized FileHandle open() {
        awaitReplacement();
        if (state == State.ENDED) {
            // The reader finds the log's new view, and discards this error.
            throw new StorageException("segment was removed during the read: file=" + segment.path());
        }
        FileHandle file = handle;
        if (file == null) {
            try {
                file = fileSystem.open(segment.path(), OpenMode.READ);
            } catch (final IOException e) {
                throw unreadable(e);
            }
            handle = file;
        }
        return file;
    }

    private synchronized void awaitReplacement() {
        boolean isInterrupted = false;
        while (state == State.SUSPENDED) {
            try {
                wait();
            } catch (final InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private StorageException unreadable(IOException cause) {
        return new StorageException(
                "segment cannot be read: file=" + segment.path() + "; " + Denials.adviceFor(cause), cause);
    }

    synchronized void hold() {
        if (state == State.NAMED) {
            open();
            state = State.HELD;
        }
    }

    /** Closes the file until the next read, unless it is held. */
    synchronized void rest() {
        if (state == State.NAMED) {
            enter(State.NAMED);
        }
    }

    /** Closes the file, and changes the state unless the reads have ended. */
    synchronized void enter(State next) {
        if (state != State.ENDED) {
            state = next;
            notifyAll();
        }
        final FileHandle file = handle;
        handle = null;
        if (file != null) {
            try {
                file.close();
            } catch (final IOException e) {
                // Nothing was written through it.
            }
        }
    }
}
