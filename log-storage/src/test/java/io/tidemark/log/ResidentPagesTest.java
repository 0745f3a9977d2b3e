package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@link Log#isResident} and {@link Log#load} on the real page cache. */
@EnabledOnOs(OS.LINUX)
class ResidentPagesTest {
    private static final int BYTES = 1 << 20;
    private static final int RECORDS = 4000;
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(BYTES).batchBytesMax(4096).build();

    @TempDir
    Path directory;

    private Log reopened() {
        try (Log log = Log.openSingleWriter(directory, CONFIG)) {
            for (int i = 0; i < RECORDS; i++) {
                log.append(new byte[1000]);
            }
        }
        return Log.openSingleWriter(directory, CONFIG);
    }

    @Test
    void shouldAskTheOperatingSystemForAPartOfAMapping() throws IOException {
        Path path = directory.resolve("sparse");
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.setLength(BYTES);
            file.seek(BYTES / 2);
            file.write(new byte[10_000]);
        }
        try (FileHandle file = new SystemFileSystem().open(path, OpenMode.READ)) {
            MappedFile mapping = file.map(BYTES, false);
            assertTrue(mapping.isResident(BYTES / 2 + 1, 9000));
            assertFalse(mapping.isResident(BYTES / 2, BYTES / 2));
            mapping.release();
        }
    }

    @Test
    void shouldLoadOnlyTheSegmentOfTheOffset() {
        try (Log log = reopened()) {
            assertFalse(log.isResident(1500, BYTES));
            log.load(1500, BYTES);
            assertTrue(log.isResident(1500, BYTES));
            assertTrue(log.isResident(1400, Integer.MAX_VALUE));
            assertFalse(log.isResident(2500, 1));
            assertTrue(log.isResident(RECORDS, BYTES));
            log.load(RECORDS, BYTES);
            assertThrows(OffsetOutOfRangeException.class, () -> log.load(RECORDS + 1, BYTES));
        }
    }

    @Test
    void shouldReportPagesThatCannotBeLoaded() throws IOException {
        try (Log log = reopened();
                RandomAccessFile file = new RandomAccessFile(segment().toFile(), "rw")) {
            log.load(0, 1);
            final long length = file.length();
            file.setLength(BYTES / 2);
            assertTrue(log.isResident(0, BYTES / 4));
            assertFalse(log.isResident(0, BYTES));
            // Often enough for compiled code, which reports a fault late.
            for (int i = 0; i < 500; i++) {
                StorageException failure = assertThrows(StorageException.class, () -> log.load(0, BYTES));
                assertEquals(InternalError.class, failure.getCause().getClass());
            }
            // Otherwise the close would report a replaced segment.
            file.setLength(length);
        }
    }

    private Path segment() throws IOException {
        try (var files = Files.walk(directory)) {
            return files.filter(file -> file.endsWith("00000000000000000000.log"))
                    .findFirst()
                    .orElseThrow();
        }
    }
}
