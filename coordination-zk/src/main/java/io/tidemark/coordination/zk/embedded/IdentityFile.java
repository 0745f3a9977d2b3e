package io.tidemark.coordination.zk.embedded;

import static java.nio.file.StandardOpenOption.APPEND;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.spi.DurableFiles;
import io.tidemark.coordination.spi.LockFile;
import io.tidemark.coordination.spi.SystemSeam;
import io.tidemark.coordination.zk.embedded.Identity.Copy;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.jspecify.annotations.Nullable;

/**
 * Locks a member's directory, and stores its identity beside the snapshots, so that both are copied and deleted
 * together. The file records its own inode, which a copy does not keep. One thread at a time may write.
 */
final class IdentityFile implements Closeable {
    private static final int FORMAT = 1;
    private static final String NAME = "member.properties";

    private final Path snapshots;
    private final Path file;
    private final LockFile lock;
    private @Nullable Identity written;

    private IdentityFile(Path directory, LockFile lock) {
        snapshots = directory.resolve("version-2");
        file = snapshots.resolve(NAME);
        this.lock = lock;
    }

    static IdentityFile lock(Path directory) throws IOException {
        Files.createDirectories(directory);
        LockFile lock = LockFile.tryLock(directory.resolve("member.lock"));
        if (lock == null) {
            throw new CoordinationException(
                    "the directory is in use by another member; stop that one, or give this member its own directory");
        }
        return new IdentityFile(directory, lock);
    }

    /** Returns the epoch of the last leader whose data the member has, or 0. */
    long epoch() throws IOException {
        Path epoch = snapshots.resolve(QuorumPeer.CURRENT_EPOCH_FILENAME);
        return Files.exists(epoch) ? Long.parseLong(Files.readString(epoch).strip()) : 0;
    }

    static boolean existsIn(MemberFiles files) {
        return Files.exists(files.getSnapDir().toPath().resolve(NAME));
    }

    /** Returns the identity with which the member starts. The URI gives the list only if none is stored. */
    Identity resolve(MemberList uri, int id) throws IOException {
        Member own = uri.withId(id);
        Roster seed = Roster.first(uri.all());
        Identity stored = read();
        if (stored == null || epoch() == 0) {
            String token = stored != null
                            && stored.copy() == Copy.NO
                            && !stored.token().isEmpty()
                    ? stored.token()
                    : SystemSeam.randomIds().get().toString();
            return Identity.initial(own, seed, token);
        }
        String ids = "ensembleId=" + Greeting.orNone(stored.ensemble()) + ", members=" + stored.roster();
        if (stored.own().id() != id) {
            throw new CoordinationException("the directory belongs to another member: directoryMemberId="
                    + stored.own().id() + ", id=" + id + ", " + ids
                    + "; use this member's own directory, or an empty one");
        }
        Roster roster = stored.roster();
        boolean hasMoved = !stored.isRemoved() && !Roster.isSameAddress(stored.own(), own);
        boolean hasSameIds = Set.copyOf(roster.ids()).equals(Set.copyOf(seed.ids()));
        if (hasSameIds && (hasMoved || roster.version() == 0)) {
            Roster moved = roster.movedTo(seed);
            return stored.with(moved.withId(id).orElseThrow(), moved);
        }
        if (hasMoved) {
            throw new CoordinationException("the URI gives this member another address than its directory: address="
                    + own + ", " + ids + "; check both. To change addresses, list exactly these members");
        }
        return stored;
    }

    /** Returns null if the directory is new, or was written by release 99287f3b. */
    @Nullable
    Identity read() throws IOException {
        if (!Files.exists(file)) {
            return null;
        }
        try {
            Fields fields = Fields.parse(Files.readAllBytes(file));
            if (fields.number("version") != FORMAT) {
                throw new CoordinationException("the directory was written by a later release: file=" + file
                        + ", version=" + fields.text("version") + "; use that release");
            }
            Identity stored = Identity.decode(fields);
            boolean isCopied = stored.copy() == Copy.NO && !fields.text("inode").equals(inode(file));
            return isCopied ? stored.with(Copy.SUSPECTED) : stored;
        } catch (IllegalArgumentException corrupt) {
            throw new IOException("the member's identity is corrupt: file=" + file + ": " + corrupt.getMessage());
        }
    }

    /** The caller must fsync the snapshots' directory afterwards. */
    void replace(Identity identity) throws IOException {
        Path temporary = Path.of(file + MemberFiles.TEMPORARY_SUFFIX);
        Files.write(temporary, new byte[0]);
        Fields fields = identity.encode().put("version", FORMAT).put("inode", inode(temporary));
        Files.write(temporary, fields.toBytes(), APPEND);
        DurableFiles.force(temporary);
        DurableFiles.rename(temporary, file);
        written = identity;
    }

    boolean holds(Identity identity) {
        return identity.equals(written);
    }

    /** The device is left out, because its number can change with each mount. */
    private static String inode(Path path) throws IOException {
        boolean hasInodes = path.getFileSystem().supportedFileAttributeViews().contains("unix");
        return hasInodes ? String.valueOf(Files.getAttribute(path, "unix:ino")) : "";
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
