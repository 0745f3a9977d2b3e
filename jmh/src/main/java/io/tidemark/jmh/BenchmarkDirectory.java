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
        path = Files.createTempDirectory("tidemark-jmh");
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
