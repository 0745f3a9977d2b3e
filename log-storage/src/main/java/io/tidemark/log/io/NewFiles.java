package io.tidemark.log.io;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.tidemark.log.io.internal.Warnings;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Creates files and directories without rights for other accounts. Files need that too, because a log may be given a
 * mount point that everybody can enter. Only a log whose files others can read already gets more such files.
 *
 * <p>The command line's tools, and any process of root in another user's log, also pass on the owner, group and mode of
 * the log, so that its service can still use what they create. Thread-safe.
 */
final class NewFiles {
    /** The files of a directory whose access is copied, in the order of preference. */
    private static final List<String> MODELS =
            List.of("meta.properties", "partition.metadata", "tidemark.properties", ".lock");

    private static final int READ = 0b100_100_100;
    private static final int WRITE = 0b010_010_010;
    private static final int OWNER_READ_WRITE = 0b110_000_000;
    private static final int GROUP_WRITE = 0b000_010_000;
    private static final int OTHERS = 0b111;
    private static final int OTHERS_READ = 0b100;
    private static final int STICKY = 1 << 9;
    private static final int SET_GROUP = 1 << 10;

    private static final FileAttribute<?> PRIVATE_DIRECTORY = permissions("rwxrwx---");
    private static final FileAttribute<?> PRIVATE_FILE = permissions("rw-rw----");
    private static final FileAttribute<?> READABLE_FILE = permissions("rw-rw-rw-");

    private record Access(int uid, int gid, int mode) {
        static Access of(Path path) throws IOException {
            return new Access(get(path, "unix:uid"), get(path, "unix:gid"), get(path, "unix:mode"));
        }

        boolean isSticky() {
            return (mode & STICKY) != 0;
        }

        private static int get(Path path, String attribute) throws IOException {
            return (int) Files.getAttribute(path, attribute, NOFOLLOW_LINKS);
        }
    }

    private final boolean isTool = Boolean.getBoolean("tidemark.tool");

    /** On JDK 17, {@code UnixSystem.getUid} returns 0 for any user without a name, as containers often have. */
    private final boolean isRoot = "root".equals(System.getProperty("user.name"));

    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** The access of new files below each data directory, backup or archive that was locked. Empty for a service. */
    private final Map<Path, Access> models = new ConcurrentHashMap<>();

    /** The locked directories with the sticky bit, such as the root of a tmpfs. Each log in one has its own model. */
    private final Set<Path> sticky = ConcurrentHashMap.newKeySet();

    /** The locked directories whose files other accounts can read, and may follow with a read-only log. */
    private final Set<Path> readable = ConcurrentHashMap.newKeySet();

    /** Opens a file for writing, with options that may create it. */
    FileChannel open(Path file, Set<StandardOpenOption> options) throws IOException {
        final Access model = modelFor(file);
        if (model == null) {
            return FileChannel.open(file, options, fileMode(file));
        }
        final Set<OpenOption> checked = new HashSet<>(options);
        if (isRoot && model.uid != 0) {
            requireNoLink(file);
            checked.add(NOFOLLOW_LINKS);
        }
        final boolean isNew = Files.notExists(file, NOFOLLOW_LINKS);
        final FileChannel channel = FileChannel.open(file, checked, fileMode(file));
        if (isNew) {
            apply(model, file, false);
        }
        return channel;
    }

    /** Runs before the lock is taken, because setting the mode closes a descriptor, which would release that lock. */
    void createLock(Path file) throws IOException {
        if (!isUnix(file)) {
            return;
        }
        final Path directory = file.toAbsolutePath().resolveSibling(".");
        final Access own = Access.of(directory);
        if (own.isSticky() && (isTool || isRoot)) {
            sticky.add(directory.normalize());
        }
        final Access existing = own.isSticky() ? null : accessOfFiles(directory);
        if (existing != null && (existing.mode & OTHERS_READ) != 0) {
            readable.add(directory.normalize());
        } else {
            readable.remove(directory.normalize());
        }
        final Access model = isTool || isRoot ? modelIn(directory) : null;
        if (model == null) {
            models.remove(directory.normalize());
        } else {
            models.put(directory.normalize(), model);
        }
        if (Files.notExists(file, NOFOLLOW_LINKS)) {
            createEmpty(file, model);
        }
        if (model != null && isRoot && model.uid != 0) {
            requireNoLink(file);
        }
    }

    private void createEmpty(Path file, @Nullable Access model) throws IOException {
        try {
            Files.createFile(file, fileMode(file));
        } catch (final FileAlreadyExistsException e) {
            // Another process wants the same lock.
            return;
        }
        if (model != null) {
            apply(model, file, false);
        }
    }

    /** The mode is part of the creation. A later change would leave a gap, and could clear an inherited setgid bit. */
    void createDirectories(Path directory) throws IOException {
        final List<Path> missing = new ArrayList<>();
        for (Path at = directory.toAbsolutePath(); at != null && Files.notExists(at); at = at.getParent()) {
            missing.add(at);
        }
        final Access model = missing.isEmpty() ? null : modelFor(directory);
        Files.createDirectories(directory, mode(directory, PRIVATE_DIRECTORY));
        if (model != null) {
            missing.forEach(created -> apply(model, created, true));
        }
    }

    private FileAttribute<?>[] fileMode(Path file) {
        final boolean isReadable = !readable.isEmpty()
                && readable.stream().anyMatch(file.toAbsolutePath().normalize()::startsWith);
        return mode(file, isReadable ? READABLE_FILE : PRIVATE_FILE);
    }

    /** The umask applies to the mode. Without POSIX permissions, a new entry inherits those of its directory. */
    private static FileAttribute<?>[] mode(Path path, FileAttribute<?> mode) {
        return isUnix(path) ? new FileAttribute<?>[] {mode} : new FileAttribute<?>[0];
    }

    private static FileAttribute<?> permissions(String mode) {
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode));
    }

    private static boolean isUnix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    /** The log's owner could otherwise make root overwrite any file. */
    private static void requireNoLink(Path file) throws IOException {
        if (Files.isSymbolicLink(file)) {
            throw new AccessDeniedException(file.toString());
        }
    }

    /** Returns null if this process creates files in the directory as they are. */
    private @Nullable Access modelIn(Path directory) throws IOException {
        final Access own = Access.of(directory);
        if (own.isSticky()) {
            // Anybody can put a model into /tmp.
            return null;
        }
        final Access model = accessOfFiles(directory);
        if (model != null) {
            return isTool || model.uid != 0 ? model : null;
        }
        // An empty directory into which root restores a log.
        // Kubernetes gives a volume to root, and lets the service write through its group.
        final boolean isForGroup = (own.mode & SET_GROUP) != 0 && (own.mode & GROUP_WRITE) != 0;
        final int mode = (own.mode & READ & ~OTHERS) | (isForGroup ? GROUP_WRITE : 0);
        return isTool && isRoot && (own.uid != 0 || isForGroup) ? new Access(own.uid, own.gid, mode) : null;
    }

    private static @Nullable Access accessOfFiles(Path directory) throws IOException {
        for (final String name : MODELS) {
            if (Files.isRegularFile(directory.resolve(name), NOFOLLOW_LINKS)) {
                return Access.of(directory.resolve(name));
            }
        }
        return null;
    }

    private @Nullable Access modelFor(Path path) throws IOException {
        final Path directory = path.toAbsolutePath().resolveSibling(".").normalize();
        for (final Map.Entry<Path, Access> locked : models.entrySet()) {
            if (directory.startsWith(locked.getKey())) {
                return locked.getValue();
            }
        }
        final Path above = directory.getParent();
        return above != null && sticky.contains(above) && Files.exists(directory) ? modelIn(directory) : null;
    }

    /** Sets the owner last, so that a user who may not change it still gives the owner access through the group. */
    private void apply(Access model, Path path, boolean isDirectory) {
        try {
            final Access found = Access.of(path);
            final int fileMode = (model.mode & (READ | WRITE)) | OWNER_READ_WRITE;
            final int directoryMode = ((fileMode | ((fileMode & READ) >> 2)) & ~OTHERS) | (found.mode & SET_GROUP);
            Files.setAttribute(path, "unix:mode", isDirectory ? directoryMode : fileMode, NOFOLLOW_LINKS);
            if (found.gid != model.gid) {
                applyGroup(model, found, path);
            }
            if (found.uid != model.uid) {
                Files.setAttribute(path, "unix:uid", model.uid, NOFOLLOW_LINKS);
            }
        } catch (final IOException e) {
            if (!hasWarned.getAndSet(true)) {
                Warnings.ofStore("new files cannot get the owner, group and mode of the log's other files: cause=" + e
                        + "; if the log's service cannot use them, run 'chown -R " + model.uid + ":" + model.gid
                        + "' on the data directory as root");
            }
        }
    }

    private void applyGroup(Access model, Access found, Path path) throws IOException {
        try {
            Files.setAttribute(path, "unix:gid", model.gid, NOFOLLOW_LINKS);
        } catch (final IOException e) {
            // 'chown -R USER' leaves a group that the owner cannot set. A service that writes as that user needs none.
            if (isRoot || found.uid != model.uid || (model.mode & GROUP_WRITE) != 0) {
                throw e;
            }
        }
    }
}
