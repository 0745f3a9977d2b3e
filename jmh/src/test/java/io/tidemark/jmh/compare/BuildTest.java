package io.tidemark.jmh.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BuildTest {
    private static final String LIBRARY = "META-INF/native/epoll.so";

    @Test
    void shouldGiveAReleaseOnlyItsOwnNativeLibraries(@TempDir Path target) throws IOException {
        Path release = Files.createDirectory(target.resolve("releases")).resolve("old.jar");
        for (Path jar : List.of(release, target.resolve("benchmarks.jar"))) {
            try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
                zip.putNextEntry(new ZipEntry(LIBRARY));
                zip.putNextEntry(new ZipEntry("Fixture.class"));
            }
        }

        String[] path = Build.release(target, "old").classPath().split(File.pathSeparator, -1);

        assertEquals(3, path.length);
        assertEquals(release.toString(), path[1]);
        try (ZipFile rest = new ZipFile(path[2])) {
            assertEquals(
                    List.of("Fixture.class"),
                    rest.stream().map(ZipEntry::getName).toList());
        }
    }
}
