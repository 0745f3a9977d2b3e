package io.tidemark.client.internal.listener;

import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.internal.support.Deadlines;
import java.util.HashMap;
import java.util.Map;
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
 *
 * <p>Suppose that record 1,234 ends the process, the committed offset is 1,200, and a record has three attempts. The
 * first crash names no record. The second owner handles one record at a time, and stores the end 1,235 with one crash
 * before it dies. The next two owners run that record in isolation, and store two and three crashes. The fifth makes it
 * a dead letter without calling the handler. Without the marks, every owner would begin at the first attempt.
 *
 * <p>If the partition is ordered by key, every step has one record and runs beside those of other keys. While keys are
 * open, the {@link Progress} holds the mark, with the crashes of each key. A crash then counts against all running
 * records, and isolating 64 records of 1 s would stop the client for a minute. So if they have the attempts for it,
 * they run together once more, and are isolated only after a further crash.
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

    /** The crashes during attempts at the last record of that step, or at the first of each key, by their offsets. */
    private final Map<Long, Integer> crashes = new HashMap<>();

    private int stepsLeft;
    private boolean needsMark;

    private CrashSearch(ListenerSettings settings, boolean hasCrashed, long suspectEnd, long nowNs) {
        this.settings = settings;
        this.singlesEndNs = nowNs + (settings.batchSize() == 1 ? SINGLES_NS : 0);
        this.suspectEnd = suspectEnd;
        this.stepsLeft = hasCrashed ? STEPS : 0;
        this.needsMark = settings.deadLetters() != null;
    }

    static CrashSearch none(ListenerSettings settings) {
        return new CrashSearch(settings, false, 0, 0);
    }

    /** Continues from the commit of the previous owner. Ignores metadata that is not a mark. */
    static CrashSearch after(@Nullable OffsetAndMetadata committed, ListenerSettings settings, long nowNs) {
        final Matcher mark = MARK.matcher(committed == null ? "" : committed.metadata());
        if (settings.deadLetters() == null || !mark.matches()) {
            return none(settings);
        }
        final CrashSearch search = new CrashSearch(settings, true, Long.parseLong(mark.group(1)), nowNs);
        search.count(search.suspectEnd - 1, Integer.parseInt(mark.group(2)));
        return search;
    }

    /** Continues from the progress of the previous owner. */
    static CrashSearch afterKeys(Progress progress, ListenerSettings settings, long nowNs) {
        if (settings.deadLetters() == null) {
            return none(settings);
        }
        final CrashSearch search = new CrashSearch(settings, progress.isMarked(), 0, nowNs);
        progress.keys().forEach(key -> search.count(key.offset(), key.crashes()));
        return search;
    }

    private void count(long offset, int times) {
        if (times > 0) {
            crashes.put(offset, times);
        }
    }

    int crashesAt(long offset) {
        return crashes.isEmpty() ? 0 : crashes.getOrDefault(offset, 0);
    }

    /** Returns the crashes that the next owner must find for a key's first record, if this turn never ends. */
    int crashesToStore(long offset, @Nullable Turn running) {
        final Mark mark = running == null ? null : running.mark();
        final boolean isAtRisk =
                mark != null && mark.isStep() && mark.position().offset() == offset;
        return crashesAt(offset) + (isAtRisk ? 1 : 0);
    }

    /** Returns the attempts that crashes have used of a record. */
    Retry retryAt(long offset, long nowNs) {
        final int times = crashesAt(offset);
        final Throwable error = new IllegalStateException("the process ended or lost its partition during an attempt:"
                + " times=" + times + "; look for the cause in its log, such as a lack of memory");
        return Retry.of(offset, times, error, times >= crashesMax(), nowNs);
    }

    private int crashesMax() {
        return Math.max(2, settings.attempts() + settings.delaysMs().size());
    }

    boolean needsIsolation(long offset) {
        return crashesAt(offset) >= (settings.isOrderedByKey() && crashesMax() > 2 ? 2 : 1);
    }

    private boolean isStep(long offset) {
        return stepsLeft > 0 || crashesAt(offset) > 0;
    }

    private boolean isAmongFirst(long offset, long nowNs) {
        return offset < suspectEnd || !Deadlines.passed(nowNs, singlesEndNs);
    }

    /** Returns the most records for a turn that starts at this offset. */
    int recordsMax(long offset, long nowNs) {
        if (!isStep(offset)) {
            return Integer.MAX_VALUE;
        }
        final boolean isSingle = settings.isOrderedByKey() || isAmongFirst(offset, nowNs);
        return isSingle ? 1 : settings.batchSize() * Math.max(1, STEP_RECORDS / settings.batchSize());
    }

    /** Begins a turn from a position to an offset, inclusive. Returns null if it need not store a mark. */
    @Nullable
    Mark begin(OffsetAndMetadata start, long last, long nowNs) {
        final long first = start.offset();
        if (!isStep(first)) {
            return needsMark ? new Mark(Positions.with(start, metadata()), false, false) : null;
        }
        stepsLeft -= stepsLeft > 0 && !isAmongFirst(first, nowNs) ? 1 : 0;
        final int count = first == last ? crashesAt(first) + 1 : 0;
        return new Mark(
                Positions.with(start, PREFIX + (last + 1) + ":" + count), true, count > 0 && needsIsolation(first));
    }

    void onMarkStored() {
        needsMark = false;
    }

    /**
     * Forgets the crashes of a record that has failed with a temporary error. If a liveness probe kills the process
     * three times while the handler waits for its database, a good record would otherwise have used three attempts and
     * become a dead letter.
     */
    void onTemporaryError(long offset) {
        crashes.remove(offset);
    }

    /** Returns the metadata for a commit outside a step. */
    String metadata() {
        return settings.deadLetters() == null ? "" : PREFIX + suspectEnd + ":" + crashesAt(suspectEnd - 1);
    }

    /** Returns the metadata for the last commit, which passes an unfinished search to the next owner. */
    String lastMetadata(long offset, boolean hasRecords) {
        return offset < suspectEnd || (stepsLeft > 0 && hasRecords) ? metadata() : "";
    }
}
