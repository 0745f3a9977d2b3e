package io.tidemark.backup.internal.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.backup.internal.LoggedWarnings;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/** A location whose share is not mounted is an empty or missing directory on the root file system. */
class MissingMountTest {
    @TempDir(factory = TempDirFactory.Standard.class)
    Path directory;

    @Test
    void shouldWarnOnlyWhenABackupIsCreatedOnTheRootFileSystem() throws IOException {
        assumeTrue(isOnRoot(directory), "the temporary directory is not on the root file system");

        assertLinesMatch(
                List.of("a new backup was created on the root file system: .*"), registerOutsideTemp(directory));
        assertEquals(List.of(), registerOutsideTemp(directory));
    }

    @Test
    void shouldNotWarnOnAnotherFileSystem(@TempDir(factory = MemoryDisk.class) Path share) throws IOException {
        assumeTrue(!isOnRoot(share), "there is no file system in memory");

        assertEquals(List.of(), registerOutsideTemp(share));
    }

    @Test
    void shouldNotWarnInTheTemporaryDirectory() {
        assertEquals(List.of(), register(directory));
    }

    private static boolean isOnRoot(Path path) throws IOException {
        return Files.getFileStore(path).equals(Files.getFileStore(Path.of("/")));
    }

    private List<String> registerOutsideTemp(Path parent) {
        final String temporary =
                System.setProperty("java.io.tmpdir", directory.resolve("temp").toString());
        try {
            return register(parent);
        } finally {
            System.setProperty("java.io.tmpdir", temporary);
        }
    }

    /** Registers a new cluster, and returns the warnings. */
    private static List<String> register(Path parent) {
        try (LoggedWarnings warnings = new LoggedWarnings(BackupStore.class);
                BackupStore store = BackupStore.open(parent.resolve("backup").toString())) {
            store.register("cluster-" + (Files.exists(parent.resolve("backup")) ? 2 : 1), true);
            return warnings.lines;
        }
    }
}
