package io.tidemark.log;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Directory utilities for tests. */
final class Directories {
    private static final FileSystem MACHINE = new SystemFileSystem();

    private Directories() {}

    /** Lists file names and sizes on the real file system. */
    static String describe(Path directory) {
        return describe(MACHINE, directory);
    }

    /** Lists file names and sizes. */
    static String describe(FileSystem disk, Path directory) {
        try {
            final StringBuilder text = new StringBuilder();
            describe(disk, directory, directory, text);
            return text.toString();
        } catch (final IOException e) {
            return e.toString();
        }
    }

    private static void describe(FileSystem disk, Path root, Path directory, StringBuilder text) throws IOException {
        for (final Path path : disk.list(directory)) {
            if (disk.isDirectory(path)) {
                describe(disk, root, path, text);
            } else {
                text.append(root.relativize(path))
                        .append(':')
                        .append(disk.sizeOf(path))
                        .append(' ');
            }
        }
    }

    static void copy(Path from, Path to) throws IOException {
        copy(MACHINE, from, to);
    }

    /** Copies a directory; a missing source gives an empty copy. */
    static void copy(FileSystem disk, Path from, Path to) throws IOException {
        disk.createDirectories(to);
        if (!disk.exists(from)) {
            return;
        }
        for (final Path path : disk.list(from)) {
            final Path target = to.resolve(String.valueOf(path.getFileName()));
            if (disk.isDirectory(path)) {
                copy(disk, path, target);
                continue;
            }
            try (FileHandle source = disk.open(path, OpenMode.READ);
                    FileHandle copy = disk.open(target, OpenMode.CREATE_NEW)) {
                final ByteBuffer content = ByteBuffer.allocate((int) source.size());
                source.read(content, 0);
                copy.write(content.flip(), 0);
            }
        }
    }

    static void deleteAll(Path directory) throws IOException {
        deleteAll(MACHINE, directory);
    }

    /** Deletes a directory if it exists. */
    static void deleteAll(FileSystem disk, Path directory) throws IOException {
        if (disk.exists(directory)) {
            for (final Path path : disk.list(directory)) {
                if (disk.isDirectory(path)) {
                    deleteAll(disk, path);
                } else {
                    disk.delete(path);
                }
            }
            disk.delete(directory);
        }
    }
}
