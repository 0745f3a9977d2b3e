package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** The files that {@link ReleaseRecorder} wrote with the jars of each release. */
enum ReleasedFiles {
    FIRST("6fe824b"),
    SECOND("81ed3083"),
    THIRD("99287f3b"),
    FOURTH("3d9007b3"),
    FIFTH("a8016c0d"),
    SIXTH("e42eb1bf"),
    SEVENTH("6178acfc"),
    EIGHTH("321b01bc"),
    NINTH("98115167");

    static final ReleasedFiles NEWEST = values()[values().length - 1];

    private final String commit;

    ReleasedFiles(String commit) {
        this.commit = commit;
    }

    String commit() {
        return commit;
    }

    List<String> lines(String name) throws IOException {
        return Files.readAllLines(path(name));
    }

    void extract(String name, Path target) throws IOException {
        extract(path(name + ".zip"), target);
    }

    /** Later versions may add fields, but must keep the released ones. */
    static void assertContainsInOrder(List<String> expected, List<String> actual) {
        List<String> rest = actual;
        for (String field : expected) {
            int index = rest.indexOf(field);
            assertTrue(index >= 0, () -> "missing " + field + " in " + actual);
            rest = rest.subList(index + 1, rest.size());
        }
    }

    /** Returns an input of the recorder. */
    static Path sample(String name) {
        return Path.of("src/test/resources/released/samples", name);
    }

    private Path path(String name) {
        return Path.of("src/test/resources/released", commit, name);
    }

    static void extract(Path archive, Path target) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(archive))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.isDirectory()) {
                    Files.createDirectories(target.resolve(entry.getName()));
                } else {
                    Files.copy(zip, target.resolve(entry.getName()));
                }
            }
        }
    }
}
