package io.tidemark.log;

/** Counts downloaded bytes, and reports them about every MiB. */
final class ByteMeter {
    private static final long STEP_BYTES = 1 << 20;

    private final RemoteLog.Progress progress;
    private final long totalBytes;
    private long bytes;
    private long reportedBytes;

    ByteMeter(RemoteLog.Progress progress, long totalBytes) {
        this.progress = progress;
        this.totalBytes = totalBytes;
    }

    void add(int count) {
        bytes += count;
        if (bytes - reportedBytes >= STEP_BYTES) {
            reportedBytes = bytes;
            progress.update(Math.min(bytes, totalBytes), totalBytes);
        }
    }

    void finish() {
        progress.update(totalBytes, totalBytes);
    }
}
