package io.tidemark.client.internal.admin;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The lag of a group, for the command line, the metrics and the status page: the offsets from the group's position to
 * the partition's last record. The markers and aborted records after that record do not count.
 */
public final class Lag {
    private Lag() {}

    /** Returns the offset at which a group continues. {@code committed} is negative if the group has no offset. */
    public static long position(long committed, long logStart) {
        return Math.max(committed, logStart);
    }

    /** Returns the lag, given the offset after the last record, or else the high watermark. */
    public static long of(long committed, long logStart, long recordEnd) {
        return Math.max(0, recordEnd - position(committed, logStart));
    }

    /** Adds up partitions of one group. A negative lag or timestamp is unknown. Not thread-safe. */
    public static final class Total {
        private long known;
        private boolean isComplete = true;
        private long oldestMs = Long.MAX_VALUE;

        /** Adds a partition's lag, and the timestamp of the record at which the group continues there. */
        public void add(long lag, long timestamp) {
            isComplete &= lag >= 0;
            if (lag > 0) {
                known += lag;
                oldestMs = Math.min(oldestMs, timestamp);
            }
        }

        /** Returns null unless the lag of every partition is known. */
        public @Nullable Long lag() {
            return isComplete ? known : null;
        }

        /** Returns the sum of the lags that are known. */
        public long atLeast() {
            return known;
        }

        /** Returns null if there is no lag, or if any lag or timestamp is unknown. */
        public @Nullable Instant oldestUnread() {
            return isComplete && known > 0 && oldestMs >= 0 ? Instant.ofEpochMilli(oldestMs) : null;
        }
    }
}
