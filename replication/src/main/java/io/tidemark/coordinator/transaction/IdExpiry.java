package io.tidemark.coordinator.transaction;

import io.tidemark.coordinator.group.GroupLog;
import io.tidemark.wire.RecordFields;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Removes the transactional ids whose last record is older than {@code transactional.id.expiration.ms}.
 *
 * <p>Timestamps are ignored, because a clock that jumped would make recent ids look old. Instead, the coordinator marks
 * the log end at intervals, and stores the ages of the marks. As for an idle group, each coordinator adds what it
 * has measured on a monotonic clock, so an age can be too low but never too high.
 */
final class IdExpiry {
    private static final int TYPE = 4;

    /** An id expires late by up to this fraction of the period. */
    private static final int MARKS = 64;

    private static final long STORE_INTERVAL_MIN_MS = 100;
    private static final long STORE_INTERVAL_MAX_MS = 600_000;
    private static final long STEP_INTERVAL_MS = 10;

    /** The records below the offset were written by that time. Until the start, times are relative to it. */
    private record Mark(long endOffset, long atMs) {}

    private final TransactionIds ids;
    private final IdLog log;
    private final long expirationMs;
    private final long storeIntervalMs;
    private final byte[] key = new RecordFields.Output().int32(TYPE).toArray();
    /** The oldest first. */
    private final List<Mark> marks = new ArrayList<>();

    private long storeAtMs = Long.MAX_VALUE;
    private long stepAtMs = Long.MAX_VALUE;

    IdExpiry(TransactionIds ids, IdLog log, long expirationMs) {
        this.ids = ids;
        this.log = log;
        this.expirationMs = expirationMs;
        storeIntervalMs = Math.max(STORE_INTERVAL_MIN_MS, Math.min(STORE_INTERVAL_MAX_MS, expirationMs / MARKS));
    }

    /** Applies a stored record before {@link #start}. Returns false if it is of another type. */
    boolean replay(GroupLog.Entry entry) {
        if (!Arrays.equals(entry.key(), key) || entry.value() == null) {
            return false;
        }
        marks.clear();
        ByteBuffer in = ByteBuffer.wrap(entry.value());
        for (int left = in.getInt(); left > 0; left--) {
            marks.add(new Mark(in.getLong(), -in.getLong()));
        }
        return true;
    }

    void start(long nowMs) {
        marks.replaceAll(mark -> new Mark(mark.endOffset, nowMs + mark.atMs));
        onUsed(nowMs);
    }

    /** Starts the timer, which runs only while there are ids. */
    void onUsed(long nowMs) {
        if (storeAtMs == Long.MAX_VALUE && ids.size() > 0) {
            storeAtMs = nowMs + storeIntervalMs;
        }
    }

    long deadlineMs() {
        return Math.min(storeAtMs, stepAtMs);
    }

    /** After a failed read or write, the work continues at the next interval. */
    void onTime(long nowMs) {
        if (nowMs >= storeAtMs) {
            storeAtMs = Long.MAX_VALUE;
            onUsed(nowMs);
            storeMarks(nowMs);
            stepAtMs = nowMs;
        }
        if (nowMs >= stepAtMs) {
            stepAtMs = Long.MAX_VALUE;
            if (isExpired(0, nowMs) && ids.removeSomeBelow(marks.get(0).endOffset)) {
                stepAtMs = nowMs + STEP_INTERVAL_MS;
            }
        }
    }

    private boolean isExpired(int mark, long nowMs) {
        return mark < marks.size() && nowMs - marks.get(mark).atMs >= expirationMs;
    }

    private void storeMarks(long nowMs) {
        if (marks.isEmpty() || nowMs - marks.get(marks.size() - 1).atMs >= expirationMs / MARKS) {
            marks.add(new Mark(log.endOffset(), nowMs));
        }
        while (isExpired(1, nowMs)) {
            marks.remove(0);
        }
        RecordFields.Output value = new RecordFields.Output().int32(marks.size());
        marks.forEach(mark -> value.int64(mark.endOffset).int64(nowMs - mark.atMs));
        log.append(List.of(new GroupLog.Entry(key, value.toArray())));
    }
}
