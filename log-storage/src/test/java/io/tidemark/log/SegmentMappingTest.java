package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.MemoryFileSystem;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class SegmentMappingTest {
    private static final int SEGMENT_BYTES = 4096;

    @Test
    void shouldUnmapRolledSegmentsForTheirFsyncUnlessTheyAreLeased() {
        final MemoryFileSystem disk = new MemoryFileSystem(SEGMENT_BYTES);
        final LogConfig config = Unflushed.builder()
                .segmentBytes(SEGMENT_BYTES)
                .batchBytesMax(SEGMENT_BYTES)
                .build();
        try (LogStore store = LogStore.open(Path.of("/data"), LogStoreConfig.defaults(), disk, () -> 0, () -> 0);
                LogSlice lease = new LogSlice()) {
            final Log log = store.openLog(new TopicPartition("orders", 0), new UUID(1, 1), config);
            for (int i = 0; i < 3; i++) {
                append(log, 0, Integer.toString(i).repeat(3000));
            }
            final List<String> all = records(log, 0);
            assertTrue(log.read(0, 1, Long.MAX_VALUE, lease));
            assertEquals(3, disk.mappings());

            log.flush();

            assertEquals(2, disk.mappings());
            assertEquals(all.subList(0, 1), records(lease));
            assertEquals(all, records(log, 0));
        }
    }
}
