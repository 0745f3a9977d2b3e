package io.tidemark.sim;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;

/** Corrupts the files that can be rebuilt from the logs. */
final class DerivedFiles {
    private static final Pattern NAMES = Pattern.compile(".*\\.(index|timeindex|snapshot|ages)|leader-epoch-checkpoint"
            + "|re(plication|covery-point)-offset-checkpoint");

    private DerivedFiles() {}

    /** Deletes, empties or corrupts some of those in a data directory, and returns their number. */
    static int corrupt(FileSystem disk, Path directory, SplittableRandom random) {
        int count = 0;
        try {
            for (Path entry : disk.list(directory)) {
                for (Path file : disk.isDirectory(entry) ? disk.list(entry) : List.of(entry)) {
                    String name = String.valueOf(file.getFileName());
                    if (NAMES.matcher(name).matches() && random.nextInt(4) == 0) {
                        corruptFile(disk, file, name.endsWith("offset-checkpoint") ? 0 : random.nextInt(3), random);
                        count++;
                    }
                }
            }
        } catch (IOException failed) {
            throw new IllegalStateException("files cannot be corrupted: directory=" + directory, failed);
        }
        return count;
    }

    private static void corruptFile(FileSystem disk, Path path, int how, SplittableRandom random) throws IOException {
        if (how == 0) {
            disk.delete(path);
            return;
        }
        try (FileHandle file = disk.open(path, FileSystem.OpenMode.WRITE)) {
            if (how == 1 || file.size() == 0) {
                file.truncate(0);
            } else {
                ByteBuffer one = ByteBuffer.allocate(1);
                long at = random.nextLong(file.size());
                file.read(one, at);
                one.put(0, (byte) (one.get(0) ^ 1 << random.nextInt(Byte.SIZE)));
                file.write(one.rewind(), at);
            }
        }
    }
}
