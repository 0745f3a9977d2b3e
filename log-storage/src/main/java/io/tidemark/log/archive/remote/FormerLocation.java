package io.tidemark.log.archive.remote;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.RemoteConfig;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.internal.StoreLocation;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The location of a log's archive before the log was opened with another. Opened on demand, and only read. */
public final class FormerLocation implements AutoCloseable {
    /** What the archive at the new location is. */
    public enum Relation {
        /** The same one under another name. */
        SAME,
        /** A separate copy that no log has claimed since it was made. */
        UNUSED_COPY,
        OTHER,
        /** The former location cannot be read. */
        UNKNOWN
    }

    /** Thrown if only the application could open the former location. */
    public static final class Unsupported extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        Unsupported(IllegalArgumentException cause) {
            super(cause.getMessage(), cause);
        }
    }

    private final RemoteFile file;
    private final FileSystem fileSystem;
    private @Nullable RemoteAccess access;

    public FormerLocation(RemoteFile file, FileSystem fileSystem) {
        this.file = file;
        this.fileSystem = fileSystem;
    }

    private synchronized RemoteAccess access() {
        if (access == null) {
            try {
                final RemoteConfig config = file.config(null);
                access = new RemoteAccess(() -> config, fileSystem, null);
            } catch (final IllegalArgumentException e) {
                throw new Unsupported(e);
            }
        }
        return access;
    }

    public RemoteReader reader() {
        return access().reader();
    }

    /** Compares the former location with a store that had a manifest a moment ago. */
    public Relation relationTo(ObjectStore store, Manifest found, String run) throws IOException {
        if (StoreLocation.isDirectory(file.location())
                && StoreLocation.isDirectory(store.location())
                && StoreLocation.resolved(Path.of(file.location()))
                        .equals(StoreLocation.resolved(Path.of(store.location())))) {
            return Relation.SAME;
        }
        final Manifest former = manifest();
        final Manifest.Stored again = Manifest.read(store);
        if (former == null || again == null || !again.manifest().equals(found)) {
            return Relation.UNKNOWN;
        }
        if (former.equals(found) && showsWritesTo(store, run)) {
            return Relation.SAME;
        }
        return found.writer().equals(former.writer())
                        || found.writer().equals(file.manifest().writer())
                ? Relation.UNUSED_COPY
                : Relation.OTHER;
    }

    private @Nullable Manifest manifest() {
        try {
            final Manifest.Stored found = Manifest.read(access().store());
            return found == null ? null : found.manifest();
        } catch (final IOException | Unsupported | CorruptLogException e) {
            return null;
        }
    }

    /** No comparison of names covers mounts, host aliases and endpoints. */
    private boolean showsWritesTo(ObjectStore store, String run) throws IOException {
        final String key = "probe-" + run + "-name";
        store.put(key, 1, () -> new ByteArrayInputStream(new byte[1]));
        try {
            return access().store().get(key, 1) != null;
        } finally {
            store.delete(key);
        }
    }

    @Override
    public synchronized void close() {
        if (access != null) {
            access.close();
        }
    }
}
