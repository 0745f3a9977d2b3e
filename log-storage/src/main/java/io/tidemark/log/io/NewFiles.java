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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Creates files and directories with the owner, group and mode of the log that they belong to, so that its service can
 * still use them. That applies to the command line's tools, and to any process of root in another user's log. A service
 * in its own directory makes no further system call. Thread-safe.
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
    private static final int STICKY = 1 << 9;
    private static final int SET_GROUP = 1 << 10;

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

    /** Opens a file for writing, with options that may create it. */
    FileChannel open(Path file, Set<StandardOpenOption> options) throws IOException {
        final Access model = modelFor(file);
        if (model == null) {
            return FileChannel.open(file, options);
        }
        final Set<OpenOption> checked = new HashSet<>(options);
        if (isRoot && model.uid != 0) {
            requireNoLink(file);
            checked.add(NOFOLLOW_LINKS);
        }
        final boolean isNew = Files.notExists(file, NOFOLLOW_LINKS);
        final FileChannel channel = FileChannel.open(file, checked);
        if (isNew) {
            apply(model, file, false);
        }
        return channel;
    }

    /** Runs before the lock is taken, because setting the mode closes a descriptor, which would release that lock. */
    void createLock(Path file) throws IOException {
        if (!(isTool || isRoot)
                || !file.getFileSystem().supportedFileAttributeViews().contains("unix")) {
            return;
        }
        final Path directory = file.toAbsolutePath().resolveSibling(".");
        if (Access.of(directory).isSticky()) {
            sticky.add(directory.normalize());
        }
        final Access model = modelIn(directory);
        if (model == null) {
            models.remove(directory.normalize());
            return;
        }
        models.put(directory.normalize(), model);
        try {
            apply(model, Files.createFile(file), false);
        } catch (final FileAlreadyExistsException e) {
            if (isRoot && model.uid != 0) {
                requireNoLink(file);
            }
        }
    }

    /** Of several new directories, only the last gets the log's access. */
    void createDirectories(Path directory) throws IOException {
        final Access model = Files.exists(directory) ? null : modelFor(directory);
        Files.createDirectories(directory);
        if (model != null) {
            apply(model, directory, true);
        }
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
        for (final String name : MODELS) {
            if (Files.isRegularFile(directory.resolve(name), NOFOLLOW_LINKS)) {
                final Access model = Access.of(directory.resolve(name));
                return isTool || model.uid != 0 ? model : null;
            }
        }
        // An empty directory into which root restores a log.
        // Kubernetes gives a volume to root, and lets the service write through its group.
        final boolean isForGroup = (own.mode & SET_GROUP) != 0 && (own.mode & GROUP_WRITE) != 0;
        final int mode = (own.mode & READ) | (isForGroup ? GROUP_WRITE : 0);
        return isTool && isRoot && (own.uid != 0 || isForGroup) ? new Access(own.uid, own.gid, mode) : null;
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
            final int mode = isDirectory ? fileMode | ((fileMode & READ) >> 2) | (found.mode & SET_GROUP) : fileMode;
            Files.setAttribute(path, "unix:mode", mode, NOFOLLOW_LINKS);
            // 'chown -R USER' leaves a group that the owner cannot set. That is harmless if it has everybody's rights.
            final boolean groupMatters = ((mode >> 3) & OTHERS) != (mode & OTHERS);
            if (found.gid != model.gid && (isRoot || groupMatters)) {
                Files.setAttribute(path, "unix:gid", model.gid, NOFOLLOW_LINKS);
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
}
