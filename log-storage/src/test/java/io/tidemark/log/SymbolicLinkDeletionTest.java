package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.store.LogDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SymbolicLinkDeletionTest {
    @Test
    void shouldRemoveLinksAndKeepTheirTargets(@TempDir Path data, @TempDir Path outside) throws IOException {
        final Path kept = Files.writeString(outside.resolve("report"), "kept");
        final Path nested = Files.createDirectories(data.resolve("t-0/nested"));
        Files.createSymbolicLink(nested.resolve("directory"), outside);
        Files.createSymbolicLink(nested.resolve("file"), kept);
        Files.createSymbolicLink(nested.resolve("cycle"), nested);
        Files.createSymbolicLink(nested.resolve("dangling"), outside.resolve("absent"));
        Files.createSymbolicLink(data.resolve("t-1"), outside);
        Files.createSymbolicLink(data.resolve("t-2"), outside.resolve("absent"));
        final SystemFileSystem disk = new SystemFileSystem();
        for (final Path partition : disk.list(data)) {
            new LogDirectories(disk, data).deleteTree(partition);
        }
        assertEquals(List.of(), disk.list(data));
        assertEquals("kept", Files.readString(kept));
    }
}
