package io.tidemark.log.state;

import io.tidemark.log.checkpoint.ReplicaMetadataFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Tracks whether a log directory's entries are durable. A rolled segment is synced lazily, but always before the next
 * one is created: losing only the earlier file in a power failure would be indistinguishable from retention.
 * Thread-safe; the monitor is held during the fsync.
 */
public final class DirectorySync {
    private final FileSystem fileSystem;
    private final Path directory;
    private boolean isNew;
    private boolean isDoubtful;
    private boolean isReplicaFileUnsynced;
    private volatile long changes;
    private volatile long synced;

    DirectorySync(FileSystem fileSystem, Path directory) {
        this.fileSystem = fileSystem;
        this.directory = directory;
    }

    /** Records that the directory itself is new and not yet durable. */
    public synchronized void created() {
        isNew = true;
        changes++;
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
    public synchronized void changed() {
        changes++;
    }

    /**
     * Returns whether entries may vanish.
     *
     * @return false when all are durable
     */
    public boolean isPending() {
        return synced != changes;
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
        final Path metadata = LogFile.PARTITION_METADATA.in(directory);
        final String content = isDoubtful ? SmallFile.read(fileSystem, metadata) : null;
        if (content != null) {
            // Rewritten, because repeating a failed fsync can falsely succeed (D-05).
            SmallFile.replace(fileSystem, metadata, content);
        } else if (isNew) {
            try (FileHandle file = fileSystem.open(metadata, OpenMode.WRITE)) {
                file.force();
            }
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
        synced = changes;
    }
}
