package io.tidemark.backup.internal.write;

import io.tidemark.log.RemoteLog;

/** Counts what a writer has copied, and estimates the rest from the size of the offsets so far. */
final class CopyProgress {
    private static final int REPORT_BYTES = 1 << 20;

    private final RemoteLog.Progress listener;
    private long doneBytes;
    private long doneOffsets;
    private long leftOffsets;
    private long reportedBytes;

    CopyProgress(RemoteLog.Progress listener) {
        this.listener = listener;
    }

    void onStart(long offsets) {
        leftOffsets = offsets;
        report();
    }

    void onChunk(long offsets, int bytes) {
        doneBytes += bytes;
        doneOffsets += offsets;
        leftOffsets = Math.max(0, leftOffsets - offsets);
        if (doneBytes - reportedBytes >= REPORT_BYTES || leftOffsets == 0) {
            report();
        }
    }

    private void report() {
        reportedBytes = doneBytes;
        final double bytesPerOffset = Math.max(1, (double) doneBytes / Math.max(1, doneOffsets));
        listener.update(doneBytes, doneBytes + (long) (leftOffsets * bytesPerOffset));
    }
}
