package io.tidemark.log.clean;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.retention.RetentionRules;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The rules of retention, without a disk. */
class RetentionPolicyTest {
    private static final long GIB = 1L << 30;
    private static final long ALL = Long.MAX_VALUE;

    /** Segments of 100 offsets each; the last one is active and not full. */
    private static LogFacts log(long startOffset, long limitOffset, SegmentFacts... segments) {
        final long end = segments[segments.length - 1].baseOffset() + 50;
        return facts(List.of(segments), startOffset, end, limitOffset);
    }

    private static LogFacts facts(List<SegmentFacts> segments, long startOffset, long endOffset, long limitOffset) {
        final LogFacts log = new LogFacts();
        log.begin(startOffset, endOffset, limitOffset);
        segments.forEach(segment -> log.add(segment.baseOffset(), segment.sizeBytes(), segment.storedAtMs()));
        return log;
    }

    private static LogFacts aged(long... storedAtMs) {
        final SegmentFacts[] segments = new SegmentFacts[storedAtMs.length];
        for (int i = 0; i < segments.length; i++) {
            segments[i] = new SegmentFacts(i * 100L, 10, storedAtMs[i]);
        }
        return log(0, ALL, segments);
    }

    private static Outcome decide(LogFacts log, long ageMaxMs, long bytesMax, long nowMs) {
        return new Outcome(log, RetentionPolicy.decide(log, new RetentionRules(ageMaxMs, bytesMax), nowMs));
    }

    /** A decision and the resulting log start offset. */
    private record Outcome(int dropped, long startOffset, boolean rollsActive) {
        Outcome(LogFacts log, RetentionDecision decision) {
            this(decision.dropped(), log.startOffsetWithout(decision.dropped()), decision.rollsActive());
        }
    }

    // Age counts from a segment's last record. Deletion stops at the first unexpired segment.
    @Test
    void shouldDeleteExpiredSegmentsUpToTheFirstYoungOne() {
        assertEquals(new Outcome(2, 200, false), decide(aged(0, 10, 70, 20, 90), 50, ALL, 100));
        assertEquals(new Outcome(0, 0, false), decide(aged(0, 10, 70, 20, 90), 101, ALL, 100));
        assertEquals(new Outcome(1, 100, false), decide(aged(0, 10, 70, 20, 90), 100, ALL, 100));
    }

    @Test
    void shouldNotRollAnEmptyLogWhoseFirstAppendOvertakesTheCheck() {
        final LogFacts log = facts(List.of(new SegmentFacts(0, 256, 100)), 0, 0, ALL);
        assertEquals(new Outcome(0, 0, false), decide(log, 50, ALL, 100));
    }

    // ST-26: the last records of an idle log also expire.
    @Test
    void shouldRollTheActiveSegmentWhenItIsExpiredToo() {
        assertEquals(new Outcome(1, 100, true), decide(aged(0, 10), 50, ALL, 60));
        assertFalse(decide(aged(0, 10), 50, ALL, 59).rollsActive());
        final LogFacts empty = facts(List.of(new SegmentFacts(7, 0, 0)), 7, 7, ALL);
        assertEquals(new Outcome(0, 7, false), decide(empty, 50, ALL, 1000));
    }

    // ST-22, D-10: no rule deletes records at or above the high watermark.
    @Test
    void shouldKeepWhatIsNotBelowTheHighWatermark() {
        final SegmentFacts[] segments = {
            new SegmentFacts(0, 10, 0), new SegmentFacts(100, 10, 0), new SegmentFacts(200, 10, 0)
        };
        for (final long limit : new long[] {-1, 0, 99}) {
            assertEquals(new Outcome(0, 0, false), decide(log(0, limit, segments), 0, 0, 100));
        }
        assertEquals(new Outcome(1, 100, false), decide(log(0, 100, segments), 0, 0, 100));
        assertEquals(new Outcome(2, 200, false), decide(log(0, 249, segments), 0, 0, 100));
        assertEquals(new Outcome(2, 200, true), decide(log(0, 250, segments), 0, 0, 100));
        assertEquals(new Outcome(1, 180, false), decide(log(180, 199, segments), ALL, ALL, 100));
    }

    // ST-25: sizes are summed in 64 bits.
    @Test
    void shouldSumSizesOfManyGibibytes() {
        final List<SegmentFacts> segments = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            segments.add(new SegmentFacts(i * 100L, GIB, 0));
        }
        assertEquals(
                2,
                decide(log(0, ALL, segments.toArray(new SegmentFacts[0])), ALL, 3 * GIB, 100)
                        .dropped());
        for (int i = 5; i < 3000; i++) {
            segments.add(new SegmentFacts(i * 100L, GIB, 0));
        }
        assertEquals(
                2997,
                decide(log(0, ALL, segments.toArray(new SegmentFacts[0])), ALL, 3 * GIB, 100)
                        .dropped());
    }

    // The size rule keeps at least what was asked for.
    @Test
    void shouldKeepAtLeastTheBytesAskedFor() {
        final LogFacts log = aged(0, 0, 0, 0);
        assertEquals(0, decide(log, ALL, 31, 0).dropped());
        assertEquals(1, decide(log, ALL, 30, 0).dropped());
        assertEquals(1, decide(log, ALL, 21, 0).dropped());
        assertEquals(3, decide(log, ALL, 0, 0).dropped());
    }

    // ST-24: with any combination of rules, a second check at the same time deletes nothing.
    @Test
    void shouldFindNothingMoreAtTheSecondCheck() {
        final long seed = Long.getLong("tidemark.seed", 24);
        System.out.println("RetentionPolicyTest: seed=" + seed + "; replay with -Dtidemark.seed=" + seed);
        final Random random = new Random(seed);
        for (int i = 0; i < 20_000; i++) {
            final int count = 1 + random.nextInt(6);
            final List<SegmentFacts> segments = new ArrayList<>();
            for (int j = 0; j < count; j++) {
                segments.add(new SegmentFacts(j * 100L, random.nextInt(100), random.nextInt(100)));
            }
            final long end = count * 100L - 50;
            final long start = random.nextInt((int) end + 1);
            final long limit = random.nextInt((int) end + 100);
            final RetentionRules rules = new RetentionRules(random.nextInt(120), random.nextInt(400));
            final Outcome first = decide(facts(segments, start, end, limit), rules.ageMaxMs(), rules.bytesMax(), 100);
            assertTrue(first.startOffset() >= start);
            assertTrue(first.dropped() == 0 || segments.get(first.dropped()).baseOffset() <= limit);
            final LogFacts after = facts(segments.subList(first.dropped(), count), first.startOffset(), end, limit);
            final Outcome second = decide(after, rules.ageMaxMs(), rules.bytesMax(), 100);
            final String what = "start=" + start + ", end=" + end + ", limit=" + limit;
            assertEquals(0, second.dropped(), () -> segments + " " + what + " " + rules + " " + first + " " + second);
            assertEquals(first.startOffset(), second.startOffset());
            assertEquals(first.rollsActive(), second.rollsActive());
        }
    }

    // The store's size limit deletes the oldest committed segment of any log first. Active segments roll when they use
    // more than half of the limit.
    @Test
    void shouldDeleteTheOldestOfAllLogsAboveTheCap() {
        final LogFacts one = aged(50, 60, 70);
        final LogFacts two = aged(40, 65, 99);
        final LogFacts uncommitted = log(0, 0, new SegmentFacts(0, 10, 0), new SegmentFacts(100, 10, 1));
        final List<LogFacts> logs = List.of(one, two, uncommitted);
        final RetentionDecision nothing = RetentionDecision.KEEP;
        final List<RetentionDecision> none = Collections.nCopies(3, nothing);
        assertEquals(none, SizeLimitPolicy.capped(logs, none, 80));
        assertEquals(
                List.of(nothing, new RetentionDecision(1, false), nothing), SizeLimitPolicy.capped(logs, none, 79));
        assertEquals(
                List.of(new RetentionDecision(2, true), new RetentionDecision(1, false), nothing),
                SizeLimitPolicy.capped(logs, none, 50));
        assertEquals(
                List.of(new RetentionDecision(2, true), new RetentionDecision(2, true), nothing),
                SizeLimitPolicy.capped(logs, none, 0));
        final List<RetentionDecision> some = List.of(new RetentionDecision(1, false), nothing, nothing);
        assertEquals(some, SizeLimitPolicy.capped(logs, some, 70));
    }

    // Only active segments that exceed their share are rolled.
    @Test
    void shouldRollLargeActiveSegmentsOnly() {
        final List<LogFacts> logs = new ArrayList<>();
        for (final long bytes : new long[] {10, 40, 30, 20}) {
            logs.add(log(0, ALL, new SegmentFacts(0, bytes, 7 + logs.size())));
        }
        final RetentionDecision nothing = RetentionDecision.KEEP;
        final RetentionDecision roll = new RetentionDecision(0, true);
        final List<RetentionDecision> none = Collections.nCopies(4, nothing);
        assertEquals(none, SizeLimitPolicy.capped(logs, none, 200));
        assertEquals(List.of(nothing, roll, nothing, nothing), SizeLimitPolicy.capped(logs, none, 199));
        assertEquals(List.of(nothing, roll, roll, nothing), SizeLimitPolicy.capped(logs, none, 100));
        // Expired segments do not count towards the limit.
        assertEquals(
                List.of(nothing, roll, nothing, nothing),
                SizeLimitPolicy.capped(logs, List.of(nothing, roll, nothing, nothing), 120));
        assertEquals(List.of(), SizeLimitPolicy.capped(List.of(), List.of(), 0));
    }
}
