package io.tidemark.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the reuse of index pages. */
class IndexMemoryTest {
    private static final int PAGE = IndexMemory.PAGE_LONGS;

    private final IndexMemory memory = new IndexMemory(1 << 30);

    @TempDir
    Path directory;

    private IndexEntries filled(int longs, long factor) {
        final IndexEntries entries = new IndexEntries(memory);
        for (int i = 0; i < longs; i++) {
            entries.add(i, i * factor);
        }
        return entries;
    }

    private static MappedFile mapping() {
        return new MappedFile(ByteBuffer.allocate(1), () -> {});
    }

    // At the end of the small first page, of a page, of the table of pages, and one past each.
    @Test
    void shouldKeepEveryEntryWhileItGrows() {
        for (final int longs : new int[] {1, 16, 17, 128, 129, PAGE - 1, PAGE, PAGE + 1, 4 * PAGE + 1, 9 * PAGE}) {
            final IndexEntries entries = filled(longs, 3);
            for (int i = 0; i < longs; i++) {
                assertEquals(3L * i, entries.get(i));
            }
        }
    }

    // A reader that still looks something up must not find the entries of another segment.
    @Test
    void shouldReuseAPageAfterItsLastReader() {
        final MappedFile mapping = mapping();
        final IndexEntries entries = filled(3 * PAGE, 1);
        memory.giveBack(entries, List.of(mapping));
        assertEquals(0, memory.freePages());
        final long[] other = memory.take();
        assertNotSame(memory.take(), other);
        assertEquals(2 * PAGE, entries.get(2 * PAGE));

        mapping.release();
        final long[] again = memory.take();
        assertEquals(2, memory.freePages());
        assertEquals(PAGE, again.length);
    }

    // A page that was freed twice would be shared by two indexes.
    @Test
    void shouldTakePagesBackOnce() {
        final IndexEntries entries = filled(2 * PAGE, 1);
        memory.giveBack(entries, List.of());
        memory.giveBack(entries, List.of());
        assertEquals(2, memory.freePages());
        assertNotSame(memory.take(), memory.take());
    }

    // The pool shrinks after a peak.
    @Test
    void shouldKeepSomePagesOnly() {
        memory.giveBack(filled(2048 * PAGE, 1), List.of());
        assertEquals(2048, memory.freePages());
        memory.giveBack(filled(2 * PAGE, 1), List.of());
        assertEquals(2048, memory.freePages());
    }

    // Pages are retained while any mapping of the segment is leased, including an evicted one.
    @Test
    void shouldKeepTheIndexOfASegmentThatIsLeased() throws IOException {
        final LogConfig config = LogConfig.builder()
                .segmentBytes(200_000)
                .batchBytesMax(1000)
                .indexIntervalBytes(1)
                .build();
        final MappingCache cache = new MappingCache(1, 0, true);
        final SegmentDirectory segments =
                new SegmentDirectory(new SystemFileSystem(), directory.resolve("log-0"), cache, 1 << 20, 1);
        long second = 0;
        try (Log log = Log.openSingleWriter(directory, config)) {
            while (second == 0 || Files.notExists(segments.path(second, LogFile.SEGMENT))) {
                second = log.append(new byte[1]);
            }
        }
        final Segment first = closed(segments, 0);
        final MappedFile lease = Objects.requireNonNull(first.acquire());
        assertTrue(first.positionOf(lease.contents(), second - 1, first.size()) > 0);

        final Segment next = closed(segments, second);
        Objects.requireNonNull(next.acquire()).release();
        assertEquals(0, first.indexBytes());
        assertEquals(0, cache.memory().freePages());

        lease.release();
        cache.memory().take();
        assertTrue(cache.memory().freePages() > 0);
        next.retire();
    }

    private static Segment closed(SegmentDirectory segments, long baseOffset) throws IOException {
        final long bytes = Files.size(segments.path(baseOffset, LogFile.SEGMENT));
        return new Segment(segments, baseOffset, (int) bytes, null, null, true);
    }
}
