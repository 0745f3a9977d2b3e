package io.tidemark.log.io;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.tidemark.log.io.internal.LockFile;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The local file system, accessed through {@code java.nio}. Thread-safe. */
public final class SystemFileSystem implements FileSystem {
    private static final Set<String> COPY_ON_WRITE = Set.of("btrfs", "zfs", "bcachefs");
    /** Types that have no sparse files, or may have none, so that a mapping would allocate a whole segment. */
    private static final Set<String> NOT_SPARSE =
            Set.of("hfs", "hfsplus", "exfat", "vfat", "msdos", "msdosfs", "fuseblk", "smbfs", "cifs", "smb3");

    /** Types that store inode numbers. Others, such as FAT and FUSE, may assign new ones to files that are not open. */
    private static final Set<String> STABLE_KEYS =
            Set.of("ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "bcachefs", "tmpfs", "apfs", "hfs", "ufs");
    /** These also keep the inode numbers of regular files, but not always their device or the keys of directories. */
    private static final Set<String> STABLE_INODES = Set.of("overlay", "nfs", "nfs4", "ceph");

    private static final ProcessLimits LIMITS = new ProcessLimits(Path.of("/proc"));
    private static final boolean IS_LINUX = "Linux".equals(System.getProperty("os.name"));
    private static final String BIRTH = "unix:dev,creationTime,lastModifiedTime";
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

    private final NewFiles newFiles = new NewFiles();

    /** Creates an instance. */
    public SystemFileSystem() {}

    @Override
    public FileHandle open(Path path, OpenMode mode) throws IOException {
        final Set<StandardOpenOption> options = switch (mode) {
            case READ -> Set.of(READ);
            case WRITE -> Set.of(READ, WRITE);
            case CREATE -> Set.of(READ, WRITE, CREATE);
            case CREATE_NEW -> Set.of(READ, WRITE, CREATE_NEW);
        };
        try {
            final FileChannel channel = OsErrors.open(
                    path, () -> mode == OpenMode.READ ? FileChannel.open(path, options) : newFiles.open(path, options));
            return isWindows() ? new WindowsHandle(path, mode, channel) : new ChannelHandle(path, mode, channel);
        } catch (final IOException e) {
            throw OsErrors.ofCreate(path, e);
        }
    }

    /**
     * Returns the process's limit on open files.
     *
     * @return the soft limit, or {@link Long#MAX_VALUE} if there is none or it is unknown
     */
    public static long openFilesMax() {
        return LIMITS.openFilesMax();
    }

    @Override
    public int spareMappedFiles() {
        return LIMITS.spareMappedFiles();
    }

    @Override
    public boolean isCopyOnWrite(Path directory) {
        return COPY_ON_WRITE.contains(typeOf(directory));
    }

    @Override
    public boolean canMap(Path directory) {
        return !isWindows() && !NOT_SPARSE.contains(typeOf(directory));
    }

    /** {@link FileChannel#force} does not promise it, and only Linux is known to. */
    @Override
    public boolean flushesMappings() {
        return IS_LINUX;
    }

    @Override
    public boolean isWindows() {
        return OsErrors.IS_WINDOWS;
    }

    private static String typeOf(Path directory) {
        try {
            return Files.getFileStore(directory).type();
        } catch (final IOException e) {
            // There is no mount table, as in a chroot.
            return "";
        }
    }

    @Override
    public boolean exists(Path path) {
        // On Windows, Files.exists opens the file, and so denies one that another program has opened exclusively.
        return isWindows() ? Files.isRegularFile(path) || Files.isDirectory(path) : Files.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return Files.isDirectory(path);
    }

    @Override
    public long sizeOf(Path path) throws IOException {
        return Files.size(path);
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return OsErrors.open(directory, () -> {
            try (Stream<Path> entries = Files.list(directory)) {
                return entries.sorted().toList();
            }
        });
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        try {
            newFiles.createDirectories(directory);
        } catch (final IOException e) {
            throw OsErrors.ofCreate(directory, e);
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        try {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        } catch (final IOException e) {
            throw OsErrors.ofRename(to, e);
        }
    }

    @Override
    public void link(Path file, Path link) throws IOException {
        try {
            Files.createLink(link, file);
        } catch (final UnsupportedOperationException e) {
            throw new IOException("hard links are not supported: file=" + file, e);
        }
    }

    @Override
    public int linkCount(Path path) {
        return (Integer) attributes(path, "unix:nlink").getOrDefault("nlink", 0);
    }

    @Override
    public boolean delete(Path path) throws IOException {
        return Files.deleteIfExists(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        if (isWindows()) {
            WindowsFileSystem.adapt(this).syncDirectory(directory);
            return;
        }
        // Unlike a FileChannel, this channel ignores interrupts.
        try (AsynchronousFileChannel channel =
                OsErrors.open(directory, () -> AsynchronousFileChannel.open(directory, READ))) {
            UninterruptibleFsync.force(channel, true);
        }
    }

    @Override
    public Closeable lock(Path path) throws IOException {
        newFiles.createLock(path);
        return held(LockFile.tryLock(path), path);
    }

    @Override
    public Closeable lockShared(Path path) throws IOException {
        return held(LockFile.tryLockShared(path), path);
    }

    private static Closeable held(@Nullable LockFile lock, Path path) throws LockHeldException {
        if (lock == null) {
            throw new LockHeldException("lock is held by another process or another user in this JVM: file=" + path);
        }
        return lock;
    }

    @Override
    public String bootId() {
        try {
            return Files.readString(BOOT_ID, StandardCharsets.UTF_8).strip();
        } catch (final IOException e) {
            return "";
        }
    }

    @Override
    public String mountId(Path directory) {
        return new MountIdentity(Path.of("/")).of(directory);
    }

    @Override
    public long lastModifiedMs(Path path) throws IOException {
        return Files.getLastModifiedTime(path).toMillis();
    }

    @Override
    public long statusChangedMs(Path path) {
        return attributes(path, "unix:ctime").get("ctime") instanceof FileTime time ? time.toMillis() : 0;
    }

    /** Known only on Linux. macOS lowers a birth time with the mtime, and Windows reuses it for a name. */
    @Override
    public long bornMs(Path path) {
        final Map<String, Object> file = attributes(path, BIRTH);
        if (!IS_LINUX || !(file.get("creationTime") instanceof FileTime born)) {
            return 0;
        }
        // A JDK that lacks the birth time returns 0 or the mtime. A new file has its mtime as its true birth time, so
        // a directory above it on the same device must then show that the two can differ.
        for (Path at = path.toAbsolutePath(); at != null; at = at.getParent()) {
            final Map<String, Object> witness = at.equals(path) ? file : attributes(at, BIRTH);
            if (Objects.equals(witness.get("dev"), file.get("dev"))
                    && !Objects.equals(witness.get("creationTime"), witness.get("lastModifiedTime"))) {
                return Math.max(0, born.toMillis());
            }
        }
        return 0;
    }

    @Override
    public long inode(Path path) {
        return (Long) attributes(path, "unix:ino").getOrDefault("ino", 0L);
    }

    /** Returns none if the file is missing or the platform lacks them. */
    private static Map<String, Object> attributes(Path path, String names) {
        try {
            return Files.readAttributes(path, names);
        } catch (final IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return Map.of();
        }
    }

    @Override
    public @Nullable Object fileKey(Path path) throws IOException {
        if (isWindows()) {
            // The JDK has no keys there.
            return exists(path) ? Boolean.TRUE : null;
        }
        try {
            return Objects.requireNonNullElse(
                    Files.readAttributes(path, BasicFileAttributes.class).fileKey(), true);
        } catch (final NoSuchFileException e) {
            return null;
        } catch (final IOException e) {
            final Path parent = path.getParent();
            if (parent != null && Files.isRegularFile(parent)) {
                return null;
            }
            throw e;
        }
    }

    @Override
    public boolean hasStableInodes(Path directory) {
        final String type = typeOf(directory);
        return STABLE_KEYS.contains(type) || STABLE_INODES.contains(type);
    }

    @Override
    public boolean hasStableFileKeys(Path directory) {
        return STABLE_KEYS.contains(typeOf(directory));
    }

    @Override
    public void setLastModifiedMs(Path path, long timeMs) {
        // Some file systems do not permit this. The segment then looks newer, which only delays retention.
        final boolean unused = path.toFile().setLastModified(timeMs);
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        // Not by a FileStore, which reads the table of all mounts each time.
        final File file = directory.toFile();
        final long usable = file.getUsableSpace();
        if (usable == 0 && file.getTotalSpace() == 0) {
            throw new IOException("free space cannot be determined: directory=" + directory);
        }
        return usable;
    }

    @Override
    public long totalBytes(Path directory) throws IOException {
        final long total = directory.toFile().getTotalSpace();
        if (total == 0) {
            throw new IOException("size of the disk cannot be determined: directory=" + directory);
        }
        return total;
    }

    @Override
    public UUID newId() {
        return UUID.randomUUID();
    }
}
