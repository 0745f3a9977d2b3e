package io.tidemark.log.archive;

import io.tidemark.log.archive.upload.BatchInput;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.segment.SliceLease;
import java.util.function.BiPredicate;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Reads batches through one slice. {@code reader} fills it from an offset, and returns false at the end. */
record SliceInput(SliceLease slice, BiPredicate<Long, SliceLease> reader) implements BatchInput {
    @Override
    public @Nullable DirectBuffer read(long offset) {
        return reader.test(offset, slice) ? Buffers.wrap(slice.buffer(), slice.index(), slice.length()) : null;
    }

    @Override
    public void close() {
        slice.close();
    }
}
