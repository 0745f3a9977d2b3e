package io.tidemark.coordination.local;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.internal.StoreInUseException;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The file of a durable store: a snapshot followed by one frame per group of commits. On opening, and when it grows too
 * large, a new file is written, fsynced and renamed over it, so only the last frame can ever be incomplete. After a
 * failure, {@link #compact} must succeed before the next append. Not thread-safe.
 */
final class Journal implements AutoCloseable {
    static final String FILE = "coordination.journal";
    /** The temporary file of a compaction; ignored on opening. */
    static final String NEXT_FILE = "coordination.journal.next";

    private static final int SNAPSHOT_FRAME_SIZE_BYTES = 256 * 1024;
    /** The maximum ratio of file size to snapshot size. */
    private static final int GROWTH_MAX = 4;

    private final StoreDirectory directory;
    private final long compactionSizeBytes;
    private JournalReader.Recovered recovered = new JournalReader.Recovered(new TreeMap<>(), 0, 0);
    private StoreDirectory.@Nullable Output output;
    private long frames;
    private long sizeBytes;
    private long snapshotSizeBytes;

    private Journal(StoreDirectory directory, long compactionSizeBytes) {
        this.directory = directory;
        this.compactionSizeBytes = compactionSizeBytes;
    }

    /**
     * Opens or creates the journal, closing the directory on failure. The previous process's sessions end, which
     * increments the revision. The file is not compacted below {@code compactionSizeBytes}.
     */
    static Journal open(StoreDirectory directory, long compactionSizeBytes) {
        Journal journal = new Journal(directory, compactionSizeBytes);
        try {
            journal.begin();
            return journal;
        } catch (RuntimeException | Error failed) {
            journal.closeAfter(failed);
            throw failed;
        } catch (IOException failed) {
            journal.closeAfter(failed);
            throw new CoordinationException(
                    "cannot open the directory of a local: store: directory=" + directory.path() + ", reason=" + failed
                            + adviceFor(failed),
                    failed);
        }
    }

    private static String adviceFor(IOException failure) {
        if (failure instanceof AccessDeniedException denied && denied.getFile() != null) {
            return DiskDirectory.describeDenial(Path.of(denied.getFile()));
        }
        return "; check that it is a writable directory with free space";
    }

    private void begin() throws IOException {
        if (!directory.tryLock()) {
            throw new StoreInUseException("the directory of a local: store is in use: directory=" + directory.path()
                    + "; only one process may have it open: stop the other one, choose another directory, "
                    + "or use a coordination server");
        }
        byte[] content = directory.read(FILE);
        JournalReader.Recovered found =
                content == null ? recovered : JournalReader.read(directory.path() + File.separator + FILE, content);
        recovered = new JournalReader.Recovered(found.entries(), found.revision() + 1, found.openings() + 1);
        compact(recovered.revision(), recovered.entries().values());
    }

    private void closeAfter(Throwable reason) {
        try {
            close();
        } catch (IOException failed) {
            reason.addSuppressed(failed);
        }
    }

    JournalReader.Recovered recovered() {
        return recovered;
    }

    /** Appends and fsyncs the changes, skipping ephemeral entries. After an exception their durability is unknown. */
    void append(long revision, Collection<Change> changes) throws IOException {
        write(requireOutput(), JournalFrame.Kind.COMMITS, revision, changes);
        requireOutput().force();
    }

    boolean isCompactionDue() {
        return sizeBytes > Math.max(compactionSizeBytes, GROWTH_MAX * snapshotSizeBytes);
    }

    /** Durably replaces the file with a snapshot of the persistent entries. */
    void compact(long revision, Collection<Entry> entries) throws IOException {
        StoreDirectory.Output next = directory.create(NEXT_FILE);
        StoreDirectory.Output last = output;
        output = next;
        if (last != null) {
            last.close();
        }
        frames = 0;
        sizeBytes = JournalFrame.FILE_HEADER_SIZE_BYTES;
        next.write(fileHeader());
        List<Change> part = new ArrayList<>();
        long partSizeBytes = 0;
        for (Entry entry : entries) {
            Change change = new Change.Put(entry);
            if (partSizeBytes > SNAPSHOT_FRAME_SIZE_BYTES) {
                write(next, JournalFrame.Kind.SNAPSHOT, revision, part);
                part.clear();
                partSizeBytes = 0;
            }
            part.add(change);
            partSizeBytes += JournalFrame.sizeBytes(change);
        }
        write(next, JournalFrame.Kind.SNAPSHOT_END, revision, part);
        next.force();
        directory.rename(NEXT_FILE, FILE);
        directory.force();
        snapshotSizeBytes = sizeBytes;
    }

    private static byte[] fileHeader() {
        return ByteBuffer.allocate(JournalFrame.FILE_HEADER_SIZE_BYTES)
                .putLong(JournalFrame.FILE_MAGIC)
                .array();
    }

    private void write(StoreDirectory.Output to, JournalFrame.Kind kind, long revision, Collection<Change> changes)
            throws IOException {
        List<Change> kept = changes.stream().filter(Journal::isKept).toList();
        byte[] bytes = new JournalFrame(kind, frames, revision, recovered.openings(), kept).encode();
        to.write(bytes);
        frames++;
        sizeBytes += bytes.length;
    }

    private static boolean isKept(Change change) {
        return !(change instanceof Change.Put put)
                || put.entry().ownerSessionId().isEmpty();
    }

    private StoreDirectory.Output requireOutput() {
        StoreDirectory.Output current = output;
        if (current == null) {
            throw new IllegalStateException("the journal is closed: directory=" + directory.path());
        }
        return current;
    }

    @Override
    public void close() throws IOException {
        StoreDirectory.Output last = output;
        output = null;
        try {
            if (last != null) {
                last.close();
            }
        } finally {
            directory.close();
        }
    }
}
