package io.tidemark.log.recovery;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.internal.WholeTransfer;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Rewrites cached log data that may not have reached the disk. It writes in place, so a crash is harmless. */
public final class SuspectPages {
    private static final int CHUNK = 1 << 18;

    private SuspectPages() {}

    public static void rewrite(FileSystem fileSystem, LogView view, long fromOffset) throws IOException {
        int largest = 0;
        for (int i = view.floor(fromOffset); i < view.segmentCount(); i++) {
            largest = Math.max(largest, view.segment(i).size());
        }
        final ByteBuffer chunk = ByteBuffer.allocateDirect(Math.min(CHUNK, largest));
        for (int i = view.floor(fromOffset); i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            try (FileHandle file = fileSystem.open(segment.path(), OpenMode.WRITE)) {
                WholeTransfer.copy(file, segment.path(), 0, segment.size(), file, chunk);
                file.force();
            }
        }
    }
}
