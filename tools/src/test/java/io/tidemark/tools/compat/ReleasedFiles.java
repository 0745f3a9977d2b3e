package io.tidemark.tools.compat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Reads the files that {@link ReleaseRecorder} wrote with the released jars. */
final class ReleasedFiles {
    private static final Path DIRECTORY = Path.of("src/test/resources/released");

    private ReleasedFiles() {}

    static List<String> lines(String name) throws IOException {
        return Files.readAllLines(DIRECTORY.resolve(name));
    }

    static void extract(String name, Path target) throws IOException {
        extract(DIRECTORY.resolve(name + ".zip"), target);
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
