package io.tidemark.log.readonly;

import io.tidemark.log.RemoteConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.archive.remote.RemoteAccess;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.archive.remote.RemoteReader;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.segment.SliceLease;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.LongFunction;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Reads the records that another process's log has only in its archive. Thread-safe. */
final class ArchivedRecords {
    private final FileSystem fileSystem;
    private final Path logDirectory;

    // Guarded by this.
    private @Nullable RemoteAccess access;
    private String location = "";
    private boolean isClosed;

    ArchivedRecords(FileSystem fileSystem, Path logDirectory) {
        this.fileSystem = fileSystem;
        this.logDirectory = logDirectory;
    }

    /** Returns null if the log has no archive, or has all its records on the disk. */
    @Nullable
    RemoteFile file() {
        try {
            final RemoteFile file = RemoteFile.read(fileSystem, logDirectory);
            return file == null || file.manifest().compacts() ? null : file;
        } catch (final IOException e) {
            throw new StorageException("file cannot be read: file=" + LogFile.REMOTE.in(logDirectory), e);
        }
    }

    /** Copies batches from an offset on. If the archive has none there, asks {@code local} for those after it. */
    DirectBuffer read(RemoteFile file, long offset, LongFunction<DirectBuffer> local) {
        try (SliceLease slice = new SliceLease()) {
            final long next = readerOf(file).read(file.manifest(), offset, Integer.MAX_VALUE, Long.MAX_VALUE, slice);
            if (next >= 0) {
                return local.apply(next);
            }
            final byte[] bytes = new byte[slice.length()];
            slice.buffer().getBytes(slice.index(), bytes);
            return Buffers.wrap(bytes);
        }
    }

    private synchronized RemoteReader readerOf(RemoteFile file) {
        if (isClosed) {
            throw new IllegalStateException("log is closed: directory=" + logDirectory + "; open it again");
        }
        if (access == null || !location.equals(file.location())) {
            Optional.ofNullable(access).ifPresent(RemoteAccess::close);
            final RemoteConfig config = file.config(null);
            access = new RemoteAccess(() -> config, fileSystem, null);
            location = file.location();
        }
        return access.reader();
    }

    synchronized void close() {
        isClosed = true;
        Optional.ofNullable(access).ifPresent(RemoteAccess::close);
    }
}
