package io.tidemark.log.archive.upload;

import java.io.IOException;

/**
 * Finds a size of object that the link to the store carries. It shrinks after a failure and doubles after a success.
 * Each time that a larger size fails at once, it waits for more successes before it tries again. Not thread-safe.
 */
final class ObjectSize {
    private static final long BYTES_MIN = 4 << 10;
    private static final long UNLIMITED = 1L << 40;
    private static final int SHRINK_FACTOR = 4;
    private static final int PATIENCE_MAX = 64;

    /** A log without a backlog has no object that could prove a larger size. */
    private static final long FORGET_MS = 3_600_000;

    private long limit = UNLIMITED;
    private long callersLimit = Long.MAX_VALUE;
    private long failedAtMs;
    private int patience;
    private int successes;

    /** Whether no object has had the size since it doubled. */
    private boolean isUntried;

    /** Returns the size after which an object takes no further batch. */
    long limit(long nowMs) {
        if (nowMs - failedAtMs >= FORGET_MS) {
            limit = UNLIMITED;
            patience = 0;
            isUntried = false;
        }
        return Math.min(limit, callersLimit);
    }

    void limitTo(long bytes) {
        callersLimit = bytes;
    }

    /** Like {@link #limit(long)}, and at most the size of a full object. */
    long limit(LocalState local, long nowMs) {
        return Math.min(LocalState.objectBytes(local.retention()), limit(nowMs));
    }

    /** Stores an object, and learns from the result. */
    Entry put(ObjectStream.Measured object, Drafts drafts, long nowMs) throws IOException {
        try {
            final Entry entry = drafts.put(object.entry(), object.content());
            succeeded(entry.bytes());
            return entry;
        } catch (final IOException e) {
            if (!FullStore.isFull(e)) {
                shrink(object.entry().bytes(), nowMs);
            }
            throw e;
        }
    }

    /** Returns whether a smaller object is worth trying in a full store. Tiny ones would take the manifest's room. */
    boolean shrinkToFit(long bytes, long nowMs) {
        final boolean isLarge = Math.min(limit, bytes) >= SHRINK_FACTOR * BlockIndex.BLOCK_BYTES;
        if (isLarge) {
            shrink(bytes, nowMs);
        }
        return isLarge;
    }

    private void shrink(long bytes, long nowMs) {
        final long before = Math.min(limit, bytes);
        if (isUntried) {
            patience = Math.min(PATIENCE_MAX, Math.max(4, 2 * patience));
        }
        limit = Math.max(BYTES_MIN, before / (isUntried ? 2 : SHRINK_FACTOR));
        failedAtMs = nowMs;
        successes = 0;
        isUntried = false;
    }

    private void succeeded(long bytes) {
        if (bytes >= limit) {
            patience = isUntried ? 0 : patience;
            isUntried = ++successes > patience;
            if (isUntried) {
                limit *= 2;
                successes = 0;
            }
        }
    }
}
