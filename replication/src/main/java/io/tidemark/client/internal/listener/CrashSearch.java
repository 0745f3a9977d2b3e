package io.tidemark.client.internal.listener;

import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.internal.support.Deadlines;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds a record that kills its process, through a mark in the metadata of the partition's committed offset. Only a
 * listener with dead letters writes marks. One instance serves one assignment. Dispatcher's thread only.
 *
 * <ol>
 *   <li>A mark is stored before the first turn. Every commit repeats it, except the last of an assignment.
 *   <li>An owner that finds a mark knows that the previous one has crashed. Its first turns are <em>steps</em>: each
 *       stores the end of its records in the mark before it handles them.
 *   <li>After a crash in a step of several records, each of them gets a step of its own.
 *   <li>A crash in a step of one record uses an attempt. Another handler may have caused it, so the further attempts
 *       run in {@link Isolation}, and a dead letter needs at least one of those.
 * </ol>
 */
final class CrashSearch {
    private static final String PREFIX = "tidemark.listener:";
    private static final Pattern MARK = Pattern.compile(Pattern.quote(PREFIX) + "([0-9]{1,18}):([0-9]{1,9})");

    /** The record is usually among the first, so steps of one record for this long usually save a crash. */
    private static final long SINGLES_NS = TimeUnit.SECONDS.toNanos(3);

    /** These steps follow. They cover what the fastest handler finishes between two commits. */
    private static final int STEPS = 500;

    private static final int STEP_RECORDS = 1000;

    /** What a turn stores before its first attempt. */
    record Mark(OffsetAndMetadata position, boolean isStep, boolean isIsolated) {}

    private final ListenerSettings settings;
    private final long singlesEndNs;

    /** The end of the step in which the previous owner crashed, or 0. */
    private final long suspectEnd;

    /** The crashes during attempts at the last record of that step. */
    private int crashes;

    private int stepsLeft;
    private boolean needsMark;

    /** Ignores metadata that is not a mark. */
    CrashSearch(ListenerSettings settings, @Nullable OffsetAndMetadata committed, long nowNs) {
        final Matcher mark = MARK.matcher(committed == null ? "" : committed.metadata());
        final boolean hasCrashed = mark.matches();
        this.settings = settings;
        this.singlesEndNs = nowNs + (settings.batchSize() == 1 ? SINGLES_NS : 0);
        this.suspectEnd = hasCrashed ? Long.parseLong(mark.group(1)) : 0;
        this.crashes = hasCrashed ? Integer.parseInt(mark.group(2)) : 0;
        this.stepsLeft = hasCrashed ? STEPS : 0;
        this.needsMark = settings.deadLetters() != null;
    }

    int crashesAt(long offset) {
        return offset == suspectEnd - 1 ? crashes : 0;
    }

    /** Returns the attempts that crashes have used of a record. */
    Retry retryAt(long offset, long nowNs) {
        final Throwable error = new IllegalStateException("the process ended or lost its partition during an attempt:"
                + " times=" + crashes + "; look for the cause in its log, such as a lack of memory");
        final int attempts = settings.attempts() + settings.delaysMs().size();
        return Retry.of(offset, crashes, error, crashes >= Math.max(2, attempts), nowNs);
    }

    /** Returns the most records for a turn that starts at this offset. */
    int recordsMax(long offset, long nowNs) {
        if (stepsLeft == 0) {
            return Integer.MAX_VALUE;
        }
        final boolean isSingle = offset < suspectEnd || !Deadlines.passed(nowNs, singlesEndNs);
        return isSingle ? 1 : settings.batchSize() * Math.max(1, STEP_RECORDS / settings.batchSize());
    }

    /** Begins a turn from a position to an offset, inclusive. Returns null if it need not store a mark. */
    @Nullable
    Mark begin(OffsetAndMetadata start, long last, long nowNs) {
        final long first = start.offset();
        if (stepsLeft == 0) {
            return needsMark ? new Mark(Positions.with(start, metadata()), false, false) : null;
        }
        stepsLeft -= recordsMax(first, nowNs) > 1 ? 1 : 0;
        final int count = first == last ? crashesAt(first) + 1 : 0;
        return new Mark(Positions.with(start, PREFIX + (last + 1) + ":" + count), true, count > 1);
    }

    void onMarkStored() {
        needsMark = false;
    }

    /** A process that is killed again and again while it waits for a service must not blame the record. */
    void onTemporaryError() {
        crashes = 0;
    }

    /** Returns the metadata for a commit outside a step. */
    String metadata() {
        return settings.deadLetters() == null ? "" : PREFIX + suspectEnd + ":" + crashes;
    }

    /** Returns the metadata for the last commit, which passes an unfinished search to the next owner. */
    String lastMetadata(long offset, boolean hasRecords) {
        return offset < suspectEnd || (stepsLeft > 0 && hasRecords) ? metadata() : "";
    }
}
