package io.tidemark.log.io;

import io.tidemark.log.thread.Runner;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Makes a file system with Windows's rules usable for logs. It forbids mappings, because a mapped file cannot be
 * truncated, replaced or deleted. It makes directories durable through the journal, and waits for other programs, such
 * as virus scanners, to close a file. Thread-safe.
 */
public final class WindowsFileSystem extends ForwardingFileSystem {
    private static final Pattern SYNC_FILE = Pattern.compile("\\.sync-[0-9a-f-]{36}\\.tmp");
    private static final int WAIT_MS = 2000;
    /** A reader is denied access for a moment while a file is replaced, and always if it lacks the permission. */
    private static final int DENIED_WAIT_MS = 30;

    private static final int PAUSE_MS_MAX = 20;
    private static final int BUSY_CALLS_MAX = 1024;

    private final FileSystem raw;
    /** Calls that failed for a whole wait. They do not wait again until they succeed, so that other logs are served. */
    private final Set<Call> busy = ConcurrentHashMap.newKeySet();

    private record Call(String action, Path path) {}

    private WindowsFileSystem(FileSystem raw) {
        super(raw);
        this.raw = raw;
    }

    /** Returns the file system itself, unless it {@linkplain FileSystem#isWindows has Windows's rules}. */
    public static FileSystem adapt(FileSystem fileSystem) {
        return fileSystem.isWindows() && !(fileSystem instanceof WindowsFileSystem)
                ? new WindowsFileSystem(fileSystem)
                : fileSystem;
    }

    @Override
    public boolean canMap(Path directory) {
        return false;
    }

    @Override
    public FileHandle open(Path path, OpenMode mode) throws IOException {
        try {
            return whenFree(
                    new Call("open", path),
                    mode == OpenMode.READ ? DENIED_WAIT_MS : WAIT_MS,
                    () -> raw.open(path, mode));
        } catch (final FileInUseException e) {
            // An open file causes a sharing violation. Denied access that lasts is a matter of permissions.
            throw e.getCause() instanceof AccessDeniedException denied ? denied : e;
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        whenFree(new Call("rename", from), WAIT_MS, () -> {
            raw.rename(from, to);
            return true;
        });
    }

    /** Also waits until the name is gone. Until the last program closes a deleted file, a power failure restores it. */
    @Override
    public boolean delete(Path path) throws IOException {
        final Call call = new Call("delete", path);
        final boolean existed = whenFree(call, WAIT_MS, () -> raw.delete(path));
        if (existed) {
            whenFree(call, WAIT_MS, () -> {
                try {
                    return raw.sizeOf(path);
                } catch (final NoSuchFileException gone) {
                    return 0L;
                }
            });
        }
        return existed;
    }

    /**
     * Java cannot open a directory on Windows. NTFS writes all changes of names to one ordered journal, so the fsync of
     * a new file also makes the earlier changes durable.
     */
    @Override
    public void syncDirectory(Path directory) throws IOException {
        final Path marker = directory.resolve(".sync-" + raw.newId() + ".tmp");
        try (FileHandle file = open(marker, OpenMode.CREATE)) {
            file.force();
        } catch (final NoSpaceException e) {
            // Retention must be able to free a full disk.
            syncWithoutSpace(directory, e);
        } finally {
            discard(marker);
        }
    }

    /** Setting the time of a file is also a change in the journal. */
    private void syncWithoutSpace(Path directory, NoSpaceException cause) throws IOException {
        for (final Path path : raw.list(directory)) {
            if (!raw.isDirectory(path)) {
                try (FileHandle file = open(path, OpenMode.WRITE)) {
                    raw.setLastModifiedMs(path, raw.lastModifiedMs(path) + 1);
                    file.force();
                    return;
                } catch (final FileSystemException e) {
                    cause.addSuppressed(e);
                }
            }
        }
        throw cause;
    }

    private void discard(Path marker) {
        try {
            whenFree(new Call("delete", marker), WAIT_MS, () -> raw.delete(marker));
        } catch (final IOException e) {
            // The file is empty, and the next start deletes it.
        }
    }

    @Override
    public Closeable lock(Path path) throws IOException {
        final Closeable lock = whenFree(new Call("lock", path), DENIED_WAIT_MS, () -> raw.lock(path));
        final Path directory = path.getParent();
        try {
            for (final Path left : directory == null ? List.<Path>of() : raw.list(directory)) {
                if (SYNC_FILE.matcher(left.getFileName().toString()).matches()) {
                    discard(left);
                }
            }
        } catch (final IOException e) {
            // The files that a killed process left are empty, and can stay.
        }
        return lock;
    }

    /**
     * Repeats a call that fails because of an open file. Windows reports that as a sharing violation, for which Java
     * has no class, as denied access, or as a directory that still holds a deleted file.
     */
    private <T> T whenFree(Call call, int deniedWaitMs, OsErrors.Opener<T> attempt) throws IOException {
        int waitedMs = 0;
        for (int pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
            try {
                final T result = attempt.open();
                busy.remove(call);
                return result;
            } catch (final FileSystemException e) {
                final boolean isDenied = e instanceof AccessDeniedException;
                if (!isDenied
                        && e.getClass() != FileSystemException.class
                        && !(e instanceof DirectoryNotEmptyException)) {
                    throw e;
                }
                if (busy.contains(call) || waitedMs >= (isDenied ? deniedWaitMs : WAIT_MS)) {
                    throw inUse(call, e, waitedMs);
                }
            }
            Runner.pause(TimeUnit.MILLISECONDS.toNanos(pauseMs));
            waitedMs += pauseMs;
        }
    }

    private FileInUseException inUse(Call call, FileSystemException cause, int waitedMs) {
        final String message = "cannot " + call.action()
                + " a file, probably because another program has it open: file="
                + call.path() + ", cause=" + cause + "; close that program, exclude the directory from virus scans and"
                + " backups, or check the permissions";
        if (waitedMs >= WAIT_MS) {
            if (busy.size() >= BUSY_CALLS_MAX) {
                busy.clear();
            }
            busy.add(call);
            // Retention and compaction retry without reporting it.
            System.getLogger(WindowsFileSystem.class.getName()).log(System.Logger.Level.WARNING, message);
        }
        return new FileInUseException(message, cause);
    }
}
