package io.tidemark.log.io.fake;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.MappedFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the open and mapped files of one process, and rejects the calls that Windows rejects. Where versions of
 * Windows differ, the stricter one applies. Does nothing until {@link #enforce()}. Guarded by the given monitor.
 */
final class WindowsRules {
    private static final Pattern INVALID_NAME =
            Pattern.compile("(?i)(con|prn|aux|nul|com[1-9]|lpt[1-9])(\\..*)?|.*[<>:\"|?*\\\\].*|.*[^.][. ]");

    /** The handles and mappings of one file. */
    private static final class Use {
        private Path path;
        private int handles;
        private int mappings;
        private int writableMappings;
        /** Set while the file is deleted but still open. */
        private @Nullable Runnable finishDeletion;

        private Use(Path path) {
            this.path = path;
        }
    }

    private final FileSystem disk;
    private final Object monitor;
    private final Map<Path, Use> uses = new LinkedHashMap<>();
    private volatile boolean isEnforced;

    WindowsRules(FileSystem disk, Object monitor) {
        this.disk = disk;
        this.monitor = monitor;
    }

    void enforce() {
        isEnforced = true;
    }

    boolean isEnforced() {
        return isEnforced;
    }

    /** Returns the path in the spelling of the entries that exist, since names are case-insensitive. */
    Path spelling(Path path) {
        final Path parent = path.getParent();
        if (!isEnforced || parent == null || disk.exists(path)) {
            return path;
        }
        final Path directory = spelling(parent);
        final String name = String.valueOf(path.getFileName());
        try {
            for (final Path entry : disk.isDirectory(directory) ? list(directory) : List.<Path>of()) {
                if (name.equalsIgnoreCase(String.valueOf(entry.getFileName()))) {
                    return entry;
                }
            }
        } catch (final IOException deletedMeanwhile) {
            return path;
        }
        return directory.resolve(name);
    }

    /** Returns the spelling of a path that is about to be opened, created, renamed or deleted. */
    Path access(Path path) throws IOException {
        if (!isEnforced) {
            return path;
        }
        if (INVALID_NAME.matcher(String.valueOf(path.getFileName())).matches()) {
            throw new FileSystemException(path.toString(), null, "Windows does not allow this name");
        }
        synchronized (monitor) {
            final Path own = spelling(path);
            final Use use = uses.get(own);
            if (use != null && use.finishDeletion != null) {
                throw denied(own, "use the name of a deleted file that is still open");
            }
            return own;
        }
    }

    /** Includes deleted files that are still open. */
    List<Path> list(Path directory) throws IOException {
        if (!isEnforced) {
            return disk.list(directory);
        }
        synchronized (monitor) {
            final TreeSet<Path> entries = new TreeSet<>(disk.list(directory));
            for (final Use use : uses.values()) {
                if (use.finishDeletion != null && directory.equals(use.path.getParent())) {
                    entries.add(use.path);
                }
            }
            return List.copyOf(entries);
        }
    }

    /** Counts a file as open until the result is closed, which also closes the descriptor. */
    Opened opened(Path path, Closeable descriptor) {
        final Use use = isEnforced ? uses.computeIfAbsent(path, Use::new) : new Use(path);
        use.handles++;
        return new Opened(use, descriptor);
    }

    /** One handle or lock. */
    final class Opened implements Closeable {
        private final Use use;
        private final Closeable descriptor;
        private boolean isClosed;

        private Opened(Use use, Closeable descriptor) {
            this.use = use;
            this.descriptor = descriptor;
        }

        boolean isMappedForWriting() {
            return use.writableMappings > 0;
        }

        void checkShrink() throws IOException {
            if (use.mappings > 0) {
                throw new IOException("Windows cannot truncate a mapped file: file=" + use.path);
            }
        }

        /** Returns the mapping, which counts as a use of the file until it is released. */
        MappedFile mapped(MappedFile mapping, boolean isWritable) {
            if (!isEnforced) {
                return mapping;
            }
            final int writable = isWritable ? 1 : 0;
            use.mappings++;
            use.writableMappings += writable;
            return new MappedFile(Objects.requireNonNull(mapping.contents().byteBuffer()), () -> {
                synchronized (monitor) {
                    mapping.release();
                    use.mappings--;
                    use.writableMappings -= writable;
                    forgetIfUnused(use);
                }
            });
        }

        @Override
        public void close() throws IOException {
            synchronized (monitor) {
                if (!isClosed) {
                    isClosed = true;
                    use.handles--;
                    forgetIfUnused(use);
                }
                descriptor.close();
            }
        }
    }

    private void forgetIfUnused(Use use) {
        if (use.handles == 0 && use.mappings == 0 && uses.remove(use.path, use) && use.finishDeletion != null) {
            use.finishDeletion.run();
        }
    }

    /** Closes everything, as the end of a process does. */
    void endProcess() {
        for (final Use use : uses.values()) {
            if (use.finishDeletion != null) {
                use.finishDeletion.run();
            }
        }
        uses.clear();
    }

    void checkRename(Path from, Path to) throws IOException {
        if (!isEnforced || from.equals(to)) {
            return;
        }
        if (uses.containsKey(to)) {
            throw denied(to, "replace a file that is open or mapped");
        }
        if (disk.isDirectory(to)) {
            throw denied(to, "replace a directory");
        }
        final Path inside = disk.isDirectory(from) ? usedBelow(from) : null;
        if (inside != null) {
            throw denied(inside, "rename a directory that has an open or mapped file");
        }
    }

    void renamed(Path from, Path to) {
        final Use use = uses.remove(from);
        if (use != null) {
            use.path = to;
            uses.put(to, use);
        }
    }

    void checkDelete(Path path) throws IOException {
        final Use use = uses.get(path);
        if (use != null && use.mappings > 0) {
            throw denied(path, "delete a mapped file");
        }
        if (isEnforced && disk.isDirectory(path) && usedBelow(path) != null) {
            throw new DirectoryNotEmptyException(path.toString());
        }
    }

    /** Runs the action once the deleted file has no handle. */
    void deleted(Path path, Runnable finish) {
        final Use use = uses.get(path);
        if (use == null) {
            finish.run();
        } else {
            use.finishDeletion = finish;
        }
    }

    private @Nullable Path usedBelow(Path directory) {
        return uses.keySet().stream()
                .filter(path -> path.startsWith(directory))
                .findFirst()
                .orElse(null);
    }

    /** Throws if the rules are enforced. */
    void reject(Path path, String action) throws IOException {
        if (isEnforced) {
            throw denied(path, action);
        }
    }

    private static IOException denied(Path path, String action) {
        return new AccessDeniedException(path.toString(), null, "Windows cannot " + action);
    }
}
