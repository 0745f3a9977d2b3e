package io.tidemark.coordination.zk.embedded;

import static java.nio.file.StandardOpenOption.APPEND;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.internal.support.DurableFiles;
import io.tidemark.coordination.internal.support.LockFile;
import io.tidemark.coordination.internal.support.PrivateFiles;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.zk.embedded.Identity.Copy;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Objects;
import java.util.Set;
import org.apache.zookeeper.server.persistence.SnapStream;
import org.apache.zookeeper.server.persistence.Util;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.util.ZxidUtils;
import org.jspecify.annotations.Nullable;

/**
 * Locks a member's directory, and stores its identity beside the snapshots, so that both are copied and deleted
 * together. The file records its own inode and birth time, which a copy does not both keep. One thread at a time may
 * write.
 */
final class IdentityFile implements IdentityStore, Closeable {
    private static final int FORMAT = 1;
    private static final String NAME = "member.properties";
    /** Types whose birth times last. An overlay changes them at a copy-up, and Btrfs may at a power failure. */
    private static final Set<String> STABLE_BIRTHS = Set.of("ext3", "ext4", "xfs", "f2fs", "tmpfs");

    private final Path snapshots;
    private final Path file;
    private final LockFile lock;
    private volatile @Nullable MemberFiles files;
    private @Nullable Identity written;

    private IdentityFile(Path directory, LockFile lock) {
        snapshots = directory.resolve("version-2");
        file = snapshots.resolve(NAME);
        this.lock = lock;
    }

    static IdentityFile lock(Path directory) throws IOException {
        PrivateFiles.createDirectories(directory);
        LockFile lock = LockFile.tryLock(directory.resolve("member.lock"));
        if (lock == null) {
            throw new CoordinationException(
                    "the directory is in use by another member; stop that one, or give this member its own directory");
        }
        return new IdentityFile(directory, lock);
    }

    /**
     * A new member stores its leader's snapshot before the epoch. If it stopped in between, it must not pass for empty:
     * it would reset its identity, and then keep the data under the server id that its URI suggests.
     */
    @Override
    public long epoch() throws IOException {
        Path stored = snapshots.resolve(QuorumPeer.CURRENT_EPOCH_FILENAME);
        long epoch =
                Files.exists(stored) ? Long.parseLong(Files.readString(stored).strip()) : 0;
        if (epoch > 0) {
            return epoch;
        }
        for (File snapshot : MemberRecovery.sorted(snapshots, "snapshot")) {
            if (!snapshot.getName().endsWith(MemberFiles.TEMPORARY_SUFFIX) && SnapStream.isValidSnapshot(snapshot)) {
                epoch = ZxidUtils.getEpochFromZxid(Util.getZxidFromName(snapshot.getName(), "snapshot"));
            }
        }
        return epoch;
    }

    static boolean existsIn(MemberFiles files) {
        return Files.exists(files.getSnapDir().toPath().resolve(NAME));
    }

    @Override
    public @Nullable Identity read() throws IOException {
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
            return stored.copy() == Copy.NO && isCopy(fields) ? stored.with(Copy.SUSPECTED) : stored;
        } catch (IllegalArgumentException corrupt) {
            throw new IOException("the member's identity is corrupt: file=" + file + ": " + corrupt.getMessage());
        }
    }

    private boolean isCopy(Fields stored) throws IOException {
        long thenMs = Long.parseLong(stored.optional("bornMs").orElse("0"));
        long nowMs = bornMs(file);
        return !stored.text("inode").equals(inode(file)) || (thenMs > 0 && nowMs > 0 && thenMs != nowMs);
    }

    /** Sets the files through which writes go, so that a failed one stops the member. Call it before {@link #write}. */
    void writeThrough(MemberFiles opened) {
        files = opened;
    }

    @Override
    public void write(Identity identity) throws IOException {
        if (!identity.equals(written)) {
            Objects.requireNonNull(files).replace(() -> replace(identity));
            written = identity;
        }
    }

    private void replace(Identity identity) throws IOException {
        Path temporary = Path.of(file + MemberFiles.TEMPORARY_SUFFIX);
        Files.write(temporary, new byte[0]);
        Fields fields = identity.encode().put("version", FORMAT).put("inode", inode(temporary));
        Files.write(temporary, fields.put("bornMs", bornMs(temporary)).toBytes(), APPEND);
        DurableFiles.force(temporary);
        DurableFiles.rename(temporary, file);
    }

    @Override
    public String newId() {
        return SystemSeam.randomIds().get().toString();
    }

    /** The device is left out, because its number can change with each mount. */
    private static String inode(Path path) throws IOException {
        boolean hasInodes = path.getFileSystem().supportedFileAttributeViews().contains("unix");
        return hasInodes ? String.valueOf(Files.getAttribute(path, "unix:ino")) : "";
    }

    /**
     * Returns 0 if the birth time is unknown. A JDK that lacks it may return the mtime, so the file or a directory
     * above it on the same device must show that the two can differ.
     */
    private static long bornMs(Path path) {
        try {
            if (!"Linux".equals(System.getProperty("os.name"))
                    || !STABLE_BIRTHS.contains(
                            Files.getFileStore(path.resolveSibling("")).type())) {
                return 0;
            }
            Object device = Files.getAttribute(path, "unix:dev");
            for (Path at = path.toAbsolutePath(); at != null; at = at.getParent()) {
                BasicFileAttributes witness = Files.readAttributes(at, BasicFileAttributes.class);
                if (device.equals(Files.getAttribute(at, "unix:dev"))
                        && !witness.creationTime().equals(witness.lastModifiedTime())) {
                    return ((FileTime) Files.getAttribute(path, "creationTime")).toMillis();
                }
            }
        } catch (IOException unknown) {
            // There is no mount table, as in a chroot.
        }
        return 0;
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
