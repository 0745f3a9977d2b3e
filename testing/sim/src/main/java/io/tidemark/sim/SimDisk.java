package io.tidemark.sim;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.WindowsFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A process's view of its disk: the faulty file system with seeded ids. It may be case-insensitive (F23), which affects
 * only log directories, because all other names are lower case. The store's probe does not notice that, so the
 * controller accepts colliding topics, as it does before such a broker joins, and the store must reject them.
 */
final class SimDisk extends ForwardingFileSystem {
    /** The year 2100, so that no clock jump makes a segment expire. */
    private static final long MODIFIED_MS = 4_102_444_800_000L;

    private final FaultyFileSystem disk;
    private final SplittableRandom random;
    private final boolean ignoresCase;
    private final Sometimes sometimes;
    /** How often the files were replaced by a copy. */
    private final int restores;

    SimDisk(FaultyFileSystem disk, SplittableRandom random, boolean ignoresCase, Sometimes sometimes, int restores) {
        super(disk);
        this.disk = disk;
        this.random = random;
        this.ignoresCase = ignoresCase;
        this.sometimes = sometimes;
        this.restores = restores;
    }

    /** Resolves a path to its existing spelling on a case-insensitive disk. */
    @Override
    protected Path translate(Path path) {
        Path parent = path.getParent();
        if (!ignoresCase || parent == null || path.endsWith(".LOCK") || disk.exists(path)) {
            return path;
        }
        String name = String.valueOf(path.getFileName());
        String small = name.toLowerCase(Locale.ROOT);
        Path dir = translate(parent);
        Path other = dir.resolve(small.equals(name) ? name.toUpperCase(Locale.ROOT) : small);
        if (!disk.exists(other)) {
            return dir.resolve(name);
        }
        sometimes.reached("name collision on a case-insensitive disk");
        return other;
    }

    /** Makes the whole directory durable, as it is after a power failure. */
    static void settle(FaultyFileSystem disk, Path dir) throws IOException {
        if (!disk.exists(dir)) {
            return;
        }
        disk.createDirectories(dir);
        for (Path entry : disk.list(dir)) {
            if (disk.isDirectory(entry)) {
                settle(disk, entry);
            } else {
                try (FileHandle file = disk.open(entry, OpenMode.WRITE)) {
                    file.force();
                }
            }
        }
        WindowsFileSystem.adapt(disk).syncDirectory(dir);
    }

    @Override
    public boolean isSymbolicLink(Path path) {
        return false;
    }

    /** The simulator replaces files only while their broker is stopped. */
    @Override
    public @Nullable Object fileKey(Path path) {
        return exists(path) ? Boolean.TRUE : null;
    }

    @Override
    public long lastModifiedMs(Path path) {
        return MODIFIED_MS;
    }

    @Override
    public long statusChangedMs(Path path) {
        return isWindows() ? 0 : 1L + restores;
    }

    @Override
    public UUID newId() {
        return new UUID(random.nextLong(), random.nextLong());
    }
}
