package io.tidemark.log.io.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReserveFilesTest {
    @Test
    void shouldLeaveNoSegmentIfItsCreationFailsAfterTheRename(@TempDir Path directory) throws IOException {
        final FileSystem disk = new SystemFileSystem();
        final Path lock = Files.createFile(directory.resolve("lock"));
        final ReserveFiles reserve =
                new ReserveFiles(disk, directory.resolve("reserve"), new DirectoryOwnership(disk, lock, () -> {}));
        reserve.keep(64 << 10, Long.MAX_VALUE);
        final Path segment = directory.resolve("100.log");
        final ReserveFiles.Change open = () -> {
            throw new IOException("exists=" + disk.exists(segment));
        };

        final IOException failure =
                assertThrows(IOException.class, () -> reserve.retry(open, segment, true, new NoSpaceException("full")));

        assertEquals("exists=true", failure.getMessage());
        assertFalse(disk.exists(segment));
    }
}
