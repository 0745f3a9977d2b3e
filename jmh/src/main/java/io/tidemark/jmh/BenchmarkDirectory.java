package io.tidemark.jmh;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** A temporary directory for one benchmark. */
final class BenchmarkDirectory {
    private final Path path;

    BenchmarkDirectory() throws IOException {
        this(System.getProperty("java.io.tmpdir"));
    }

    private BenchmarkDirectory(String parent) throws IOException {
        path = Files.createTempDirectory(Path.of(parent), "tidemark-jmh");
    }

    /** Uses the tmpfs directory in {@code tidemark.jmh.memoryDirectory}, if that property is set. */
    static BenchmarkDirectory preferringMemory() throws IOException {
        return new BenchmarkDirectory(
                System.getProperty("tidemark.jmh.memoryDirectory", System.getProperty("java.io.tmpdir")));
    }

    Path path() {
        return path;
    }

    /**
     * Writes and deletes a file. A VM can return free memory to its host and is then slow to use it, so this gives the
     * next writer pages that were used recently.
     */
    void recyclePages(int mebibytes) throws IOException {
        try (FileChannel file = FileChannel.open(
                path.resolve("pages"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            // The kernel keeps free blocks by size, so this uses small and large ones.
            for (int writeBytes : List.of(64 << 10, 2 << 20)) {
                ByteBuffer zeros = ByteBuffer.allocate(writeBytes);
                for (long left = (long) mebibytes << 20; left > 0; ) {
                    left -= file.write(zeros.clear());
                }
            }
        }
    }

    void delete() throws IOException {
        List<Path> all;
        try (Stream<Path> paths = Files.walk(path)) {
            all = paths.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path each : all) {
            Files.delete(each);
        }
    }
}
