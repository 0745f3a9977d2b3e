package io.tidemark.pipeline;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.segment.MappingCache;
import io.tidemark.log.segment.OffsetIndex;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.III_Result;

/**
 * ST-14: two readers and the appender race to load the index of a segment. They must share one index, so that it has
 * the appender's entries. The outcome says whether each reader saw the new entry, and whether all ended with the same
 * complete index.
 */
@JCStressTest
@Outcome(
        id = {"0, 0, 1", "0, 1, 1", "1, 0, 1", "1, 1, 1"},
        expect = Expect.ACCEPTABLE,
        desc = "one index")
@Outcome(expect = Expect.FORBIDDEN, desc = "an index of one's own, or a wrong entry")
@State
public class FirstIndexAccess {
    private static final int BATCH_BYTES = 100;
    /** How many entries the file has: one for each batch, of one record each. */
    private static final int ENTRIES = 3;

    private static final SegmentDirectory DIRECTORY = logDirectory();

    private final Segment segment = new Segment(DIRECTORY, 0, (ENTRIES + 1) * BATCH_BYTES, null, null, false);
    private @Nullable OffsetIndex ofFirst;
    private @Nullable OffsetIndex ofSecond;
    private @Nullable OffsetIndex ofAppender;

    private static SegmentDirectory logDirectory() {
        MemoryFileSystem files = new MemoryFileSystem(0);
        Path directory = Path.of("/first-index-access");
        ByteBuffer entries = ByteBuffer.allocate(ENTRIES * OffsetIndex.ENTRY_BYTES);
        for (int i = 0; i < ENTRIES; i++) {
            entries.putInt(i).putInt(i * BATCH_BYTES);
        }
        try {
            files.createDirectories(directory);
            try (FileHandle file = files.open(directory.resolve("0".repeat(20) + ".index"), OpenMode.CREATE_NEW)) {
                file.write(entries.flip(), 0);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new SegmentDirectory(files, directory, new MappingCache(1, 1, true), 4096, 1);
    }

    /** 0 for the last entry of the file, 1 for the new one, another number for a wrong one. */
    private static int lastEntry(OffsetIndex index) {
        long entry = index.floor(Integer.MAX_VALUE);
        int offset = OffsetIndex.relativeOffset(entry);
        return OffsetIndex.position(entry) == offset * BATCH_BYTES ? offset - (ENTRIES - 1) : -1;
    }

    @Actor
    public void readFirst(III_Result result) {
        OffsetIndex index = segment.index();
        ofFirst = index;
        result.r1 = lastEntry(index);
    }

    @Actor
    public void readSecond(III_Result result) {
        OffsetIndex index = segment.index();
        ofSecond = index;
        result.r2 = lastEntry(index);
    }

    @Actor
    public void append() {
        OffsetIndex index = segment.index();
        ofAppender = index;
        index.append(ENTRIES, ENTRIES * BATCH_BYTES);
    }

    @Arbiter
    public void compare(III_Result result) {
        OffsetIndex index = segment.index();
        boolean isOne = index == ofFirst && index == ofSecond && index == ofAppender;
        result.r3 = isOne && index.entryCount() == ENTRIES + 1 ? 1 : 0;
    }
}
