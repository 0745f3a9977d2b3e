package io.tidemark.tools.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the creation and deletion of directory trees. */
class DirectoriesTest {
    @TempDir
    Path root = Path.of("");

    @Test
    void shouldRemoveEverything() throws IOException {
        Path directory = root.resolve("a");
        Files.createDirectories(directory.resolve("b/c"));
        Files.writeString(directory.resolve("b/c/file"), "x");
        Files.createSymbolicLink(directory.resolve("link"), Files.createDirectory(root.resolve("other")));

        Directories.delete(directory);

        assertFalse(Files.exists(directory));
        assertTrue(Files.exists(root.resolve("other")));
        Directories.delete(directory);
    }

    @Test
    void shouldRemoveAFileThatWasMapped() {
        Path file = root.resolve("a/file");
        SharedFiles.create(file, new byte[1]);
        SharedFiles.map(file).put((byte) 1);

        Directories.delete(root.resolve("a"));

        assertFalse(Files.exists(root.resolve("a")));
    }

    @Test
    void shouldReportWhetherItCreatedTheDirectory() {
        assertTrue(Directories.createEmpty(root.resolve("new/deep")));
        assertFalse(Directories.createEmpty(root.resolve("new/deep")));
    }

    @Test
    void shouldExplainWhyADirectoryCannotBeCreated() throws IOException {
        Path file = Files.writeString(root.resolve("file"), "x");

        CommandFailure e = assertThrows(CommandFailure.class, () -> Directories.create(file.resolve("below")));

        assertEquals(
                "cannot create the directory: directory=" + file.resolve("below")
                        + ", cause=Not a directory; specify a writable location",
                e.getMessage());
    }
}
