package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.io.CountingFileSystem;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.segment.BatchScanner;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Validation reads a segment once, even where batches cross the scanner's window. */
class RecoveryReadsTest {
    @ParameterizedTest
    @ValueSource(ints = {100, 11_000, 65_440, 150_000})
    void shouldReadEachByteOnce(int valueBytes, @TempDir Path directory) throws IOException {
        final Path segment = directory.resolve("0.log");
        final int batches = 500_000 / valueBytes;
        try (OutputStream out = Files.newOutputStream(segment)) {
            for (int i = 0; i < batches; i++) {
                out.write(
                        TestBatches.replicated(i, i + 1, "v".repeat(valueBytes)).byteArray());
            }
        }
        final CountingFileSystem disk = new CountingFileSystem();
        try (FileHandle file = disk.fileSystem().open(segment, OpenMode.READ)) {
            final BatchScanner scanner = new BatchScanner(file, 0, file.size(), true);
            for (int i = 0; i < batches; i++) {
                assertTrue(scanner.next());
                assertEquals(i, scanner.lastOffset());
                assertEquals(i + 1, scanner.leaderEpoch());
            }
            assertFalse(scanner.next());
            assertEquals(BatchDefect.NONE, scanner.defect());
            // Only a header that crosses the window is read again.
            assertTrue(disk.segmentBytesRead() < file.size() + 1000, "read=" + disk.segmentBytesRead());
        }
    }
}
