package io.tidemark.jmh;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
