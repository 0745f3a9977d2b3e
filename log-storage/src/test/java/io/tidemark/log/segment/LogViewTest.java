package io.tidemark.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.io.fake.MemoryFileSystem;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Tests a log's view of its segments, without files. */
class LogViewTest {
    // ST-25: the size of a log is summed in 64 bits.
    @Test
    void shouldSumTheSizesOfManyGibibytes() {
        final SegmentDirectory directory = new SegmentDirectory(
                new MemoryFileSystem(0), Path.of("/large"), new MappingCache(1, 1, true), 4096, 4096);
        for (final int count : new int[] {5, 3000}) {
            final Segment[] segments = new Segment[count];
            for (int i = 0; i < count; i++) {
                segments[i] = new Segment(directory, 100L * i, 1 << 30, null, null, true);
            }
            assertEquals((long) count << 30, new LogView(segments, 0, 0, 100L * count).sizeBytes());
        }
    }
}
