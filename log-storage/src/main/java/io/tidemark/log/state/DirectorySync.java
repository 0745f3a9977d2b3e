package io.tidemark.log.state;

import io.tidemark.log.checkpoint.ReplicaMetadataFile;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.internal.WholeTransfer;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks whether a log directory's entries are durable. A rolled segment is synced lazily. Recovery finds a
 * segment that a power failure has lost by the gap after its predecessor, and drops the later ones. The loss of the
 * oldest segment would look like retention, so the directory is synced before the first roll and before a deletion.
 *
 * <p>Thread-safe. The monitor is held during the fsync, so a roll does not take it.
 */
public final class DirectorySync {
    private static final int COPY_BYTES = 128;

    private final FileSystem fileSystem;
    private final Path directory;
    private volatile boolean isNew;
    private boolean isDoubtful;
    private boolean isReplicaFileUnsynced;
    private final AtomicLong changes = new AtomicLong();
    private volatile long synced;

    DirectorySync(FileSystem fileSystem, Path directory) {
        this.fileSystem = fileSystem;
        this.directory = directory;
    }

    /** Records that the directory itself is new and not yet durable. */
    public synchronized void created() {
        isNew = true;
        changed();
    }

    /**
     * Records that an earlier process created the directory and may not have synced it.
     *
     * @param isUnflushedReplica whether it is a replica of which no flush is known
     */
    public synchronized void doubted(boolean isUnflushedReplica) {
        isDoubtful = true;
        isReplicaFileUnsynced = isUnflushedReplica;
        created();
    }

    /** Records a new entry. Call before publishing anything that depends on it. */
    public void changed() {
        changes.incrementAndGet();
    }

    /** Returns whether a power failure may still lose the directory itself. */
    public boolean isNew() {
        return isNew;
    }

    /**
     * Returns whether entries may vanish.
     *
     * @return false when all are durable
     */
    public boolean isPending() {
        return synced != changes.get();
    }

    /**
     * Writes the replica's metadata. The first text of a new log becomes durable with the first {@link #sync}, so that
     * creating a topic needs no fsync. A change is durable at once, because only this replica may know of it.
     *
     * @return false if the caller must replace the file durably
     */
    public synchronized boolean tryWriteReplicaMetadata(String text) throws IOException {
        if (!isNew) {
            return false;
        }
        if (!isDoubtful && !isReplicaFileUnsynced) {
            isReplicaFileUnsynced = ReplicaMetadataFile.tryWriteUnsynced(fileSystem, directory, text);
            return isReplicaFileUnsynced;
        }
        try {
            sync();
            return false;
        } catch (final IOException failed) {
            isDoubtful = true;
            throw failed;
        }
    }

    public synchronized void sync() throws IOException {
        if (!isPending()) {
            return;
        }
        final long covered = changes.get();
        if (isNew) {
            forceTopicId();
        }
        if (isReplicaFileUnsynced) {
            ReplicaMetadataFile.force(fileSystem, directory);
        }
        fileSystem.syncDirectory(directory);
        final Path parent = directory.getParent();
        if (isNew && parent != null) {
            fileSystem.syncDirectory(parent);
        }
        isNew = false;
        isDoubtful = false;
        isReplicaFileUnsynced = false;
        synced = covered;
    }

    private void forceTopicId() throws IOException {
        final Path path = LogFile.PARTITION_METADATA.in(directory);
        try (FileHandle file = fileSystem.open(path, OpenMode.WRITE)) {
            if (isDoubtful) {
                // Repeating a failed fsync can falsely succeed (D-05). The same bytes in place need no disk space.
                WholeTransfer.copy(file, path, 0, (int) file.size(), file, ByteBuffer.allocate(COPY_BYTES));
            }
            file.force();
        }
    }
}
