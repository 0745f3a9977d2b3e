package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.segment.IndexBuilder;
import io.tidemark.log.segment.MappingCache;
import io.tidemark.log.segment.SegmentDirectory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An index that cannot grow does not interrupt the append whose batch is stored already. */
class FullHeapIndexTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 129})
    void shouldLeaveOutEntriesWhileTheHeapIsFull(int entry, @TempDir Path root) throws Exception {
        try (ForkedJvm jvm = ForkedJvm.start(root, Main.class, List.of(root.toString(), Integer.toString(entry)))) {
            final String output = jvm.awaitSuccess();
            assertTrue(output.matches("(?s).*offsets=(129|130), times=\\1.*"), output);
        }
    }

    /** Adds one entry while the heap is full. Entry 1 runs code for the first time, and 129 needs the first page. */
    static final class Main {
        private static final int BATCH_BYTES = 10_000;
        private static final int SMALL_ENTRIES = 128;
        private static final List<byte[]> BALLAST = new ArrayList<>(10_000);

        private Main() {}

        public static void main(String[] arguments) {
            final MappingCache cache = new MappingCache(1, 1 << 20, false);
            final IndexBuilder builder = new IndexBuilder(
                    new SegmentDirectory(new SystemFileSystem(), Path.of(arguments[0]), cache, 1 << 20, 4096), 0);
            // As in a log that has been read.
            System.out.println("entries at the start: " + builder.index().entryCount());
            for (int offset = 0; offset <= SMALL_ENTRIES + 2; offset++) {
                if (offset == Integer.parseInt(arguments[1])) {
                    fillHeap();
                }
                builder.add(offset, offset * BATCH_BYTES, BATCH_BYTES, offset);
                BALLAST.clear();
            }
            System.out.println("offsets=" + builder.index().entryCount() + ", times="
                    + builder.times().entryCount());
        }

        private static void fillHeap() {
            int bytes = 1 << 20;
            while (bytes > 0) {
                try {
                    BALLAST.add(new byte[bytes]);
                } catch (final OutOfMemoryError full) {
                    bytes /= 16;
                }
            }
        }
    }
}
