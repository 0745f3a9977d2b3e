package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.io.fake.MemoryFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** A standalone log frees a full disk. {@link RealDiskTest} runs the same steps on a real one. */
class FullDiskTest {
    private static final Path ROOT = Path.of("/disk");

    private final MemoryFileSystem disk = new MemoryFileSystem(1 << 16);

    @Test
    void shouldConsumeOnADiskThatAnotherProgramFills() throws IOException {
        new FullDiskMain(disk.limit(1 << 20, 100), ROOT).run();
    }

    @Test
    void shouldDeleteWholeSegmentsFirstWithoutAReserve() throws IOException {
        final LogConfig config =
                LogConfig.builder().segmentBytes(1 << 16).batchBytesMax(1 << 15).build();
        try (Log log = StandaloneLogs.open(
                LogStore.open(ROOT, LogStoreConfig.defaults(), disk, () -> 0, () -> 0), config, false)) {
            for (int i = 0; i < 30; i++) {
                log.append(new byte[10_000]);
            }
            Directories.deleteAll(disk, ROOT.resolve("tidemark.reserve"));
            disk.limit(280_000, 100);
            assertThrows(DiskFullException.class, () -> log.deleteRecordsBefore(1));
            assertEquals(0, log.logStartOffset());
            assertEquals(20, log.deleteRecordsBefore(20));
        }
    }
}
