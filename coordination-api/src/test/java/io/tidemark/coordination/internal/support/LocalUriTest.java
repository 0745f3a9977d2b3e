package io.tidemark.coordination.internal.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Coordinations;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class LocalUriTest {
    private static String path(String typed, boolean isWindows) {
        return LocalUri.path(URI.create(LocalUri.quote(typed, isWindows)), isWindows);
    }

    @ParameterizedTest
    @CsvSource({
        "local:C:\\Program Files (x86)\\a, C:/Program Files (x86)/a",
        "LOCAL:d:/C#/100%20 [a]/é, d:/C#/100%20 [a]/é",
        "local:/C:/a%20b, C:/a b",
        "local:///C:/a b/, C:/a b/",
        "local:/C:\\a\\b, C:/a/b",
        "local:\\\\server\\share\\a b, //server/share/a b",
        "local:\\data, /data",
        "local:/data, /data"
    })
    void shouldAcceptWindowsPathsAsTyped(String typed, String path) {
        assertEquals(path, path(typed, true));
    }

    @Test
    void shouldAcceptADriveInAUriThatWasNotQuoted() {
        assertEquals("C:/a b", LocalUri.path(URI.create("local:C:/a%20b"), true));
    }

    @ParameterizedTest
    @ValueSource(strings = {"local:C:data", "local:C:", "local:data", "local://server/share"})
    void shouldRejectOtherPathsOnWindows(String typed) {
        String message = assertThrows(IllegalArgumentException.class, () -> path(typed, true))
                .getMessage();
        assertTrue(message.endsWith("such as local:C:\\tidemark\\coordination"), message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"local:C:\\data", "local:C:/data", "local:\\\\server\\share"})
    void shouldRejectWindowsPathsElsewhere(String typed) {
        assertThrows(IllegalArgumentException.class, () -> path(typed, false));
    }

    @Test
    void shouldRejectAVariableThatNoShellExpanded() {
        String message = assertThrows(
                        IllegalArgumentException.class,
                        () -> LocalUri.directory(Coordinations.parse("local:/data/${USER}")))
                .getMessage();
        assertTrue(message.startsWith("the directory of local: must be a path without variables"), message);
    }

    @Test
    void shouldFindTheDirectoryInItsOwnUri(@TempDir Path root) {
        Path directory = root.resolve("C# 100%20 [a]");
        assertEquals(directory, LocalUri.directory(Coordinations.parse(LocalUri.of(directory))));
    }
}
