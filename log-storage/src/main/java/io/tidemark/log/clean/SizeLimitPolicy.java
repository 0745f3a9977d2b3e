package io.tidemark.log.clean;

import io.tidemark.log.retention.RetentionRules;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * Selects the segments that a store deletes for its size limit. Logs with limited or default retention lose their
 * oldest segments first. Topics that were given unlimited retention lose segments only if they and the undeletable logs
 * alone exceed the limit: the largest topic first, and none that is within its
 * {@linkplain RetentionRules#shareOf share}.
 */
public final class SizeLimitPolicy {
    /** The part of the limit that active segments may use while deletion cannot make enough room. */
    private static final int CROWDED_PART = 16;

    private final List<LogFacts> logs;
    private final List<RetentionDecision> decisions;

    private SizeLimitPolicy(List<LogFacts> logs, List<RetentionDecision> decisions) {
        this.logs = logs;
        this.decisions = new ArrayList<>(decisions);
    }

    /**
     * Extends the decisions until all logs fit in {@code bytesMax}. Large active segments are rolled if active segments
     * exceed half of it. Returns the given list if nothing changes.
     */
    public static List<RetentionDecision> capped(
            List<LogFacts> logs, List<RetentionDecision> decisions, long bytesMax) {
        final long bytes = remainingBytes(logs, decisions);
        if (bytes <= bytesMax && activeBytes(logs, decisions) <= bytesMax / 2) {
            return decisions;
        }
        final SizeLimitPolicy policy = new SizeLimitPolicy(logs, decisions);
        final long unlimitedBytes = policy.dropUnlimited(bytesMax);
        final boolean fits = policy.dropLimited(remainingBytes(logs, policy.decisions) - bytesMax);
        policy.rollLarge(bytesMax / (fits || unlimitedBytes == 0 ? 2 : CROWDED_PART));
        return policy.decisions;
    }

    public static long remainingBytes(List<LogFacts> logs, List<RetentionDecision> decisions) {
        long bytes = 0;
        for (int i = 0; i < logs.size(); i++) {
            bytes += logs.get(i).bytesWithout(decisions.get(i).dropped());
        }
        return bytes;
    }

    /** Logs that lose their segments in one order, the oldest first. */
    private final class Pool {
        private final PriorityQueue<Integer> oldest = new PriorityQueue<>(Comparator.comparingLong(
                i -> logs.get(i).storedAtMs(decisions.get(i).dropped())));
        private long bytes;

        void add(int log) {
            bytes += logs.get(log).bytesWithout(decisions.get(log).dropped());
            offer(log);
        }

        private void offer(int log) {
            final LogFacts facts = logs.get(log);
            final int next = decisions.get(log).dropped() + 1;
            if (next < facts.segmentCount()
                    && facts.baseOffset(next) <= Math.min(facts.limitOffset(), facts.endOffset())) {
                oldest.add(log);
            }
        }

        boolean canDrop() {
            return !oldest.isEmpty();
        }

        long nextBytes() {
            final int log = oldest.element();
            return logs.get(log).sizeBytes(decisions.get(log).dropped());
        }

        long drop() {
            final long freed = nextBytes();
            final int log = oldest.remove();
            final RetentionDecision before = decisions.get(log);
            decisions.set(log, new RetentionDecision(before.dropped() + 1, before.rollsActive()));
            bytes -= freed;
            offer(log);
            return freed;
        }
    }

    /** Returns whether the excess is gone. */
    private boolean dropLimited(long excessBytes) {
        final Pool limited = new Pool();
        for (int i = 0; i < logs.size(); i++) {
            if (logs.get(i).hasLimitedRetention()) {
                limited.add(i);
            }
        }
        long excess = excessBytes;
        while (excess > 0 && limited.canDrop()) {
            excess -= limited.drop();
        }
        return excess <= 0;
    }

    /** Returns the size of the logs with unlimited retention before the deletion. */
    private long dropUnlimited(long bytesMax) {
        final Map<String, Pool> topics = new TreeMap<>();
        long excess = -bytesMax;
        for (int i = 0; i < logs.size(); i++) {
            final LogFacts log = logs.get(i);
            excess += log.hasLimitedRetention()
                    ? 0
                    : log.bytesWithout(decisions.get(i).dropped());
            final String topic = log.unlimitedTopic();
            if (topic != null) {
                topics.computeIfAbsent(topic, name -> new Pool()).add(i);
            }
        }
        final long before =
                topics.values().stream().mapToLong(topic -> topic.bytes).sum();
        final long share = RetentionRules.shareOf(bytesMax, topics.size());
        final PriorityQueue<Pool> largest = new PriorityQueue<>(Comparator.comparingLong(topic -> -topic.bytes));
        largest.addAll(topics.values());
        // Bytes that the largest topic cannot give up yet are not taken from the others.
        while (excess > 0 && !largest.isEmpty() && largest.element().bytes > share) {
            final Pool topic = largest.remove();
            if (topic.canDrop() && (topic.bytes > bytesMax || topic.bytes - topic.nextBytes() >= share / 2)) {
                excess -= topic.drop();
                largest.add(topic);
            } else {
                excess -= topic.bytes - share;
            }
        }
        return before;
    }

    /** Rolls active segments, oldest first, skipping those within an equal share or without committed records. */
    private void rollLarge(long activeBytesMax) {
        final List<Integer> large = new ArrayList<>();
        for (int i = 0; i < logs.size(); i++) {
            final LogFacts log = logs.get(i);
            final int active = log.segmentCount() - 1;
            if (!decisions.get(i).rollsActive()
                    && log.sizeBytes(active) > activeBytesMax / logs.size()
                    && log.limitOffset() > log.baseOffset(active)) {
                large.add(i);
            }
        }
        large.sort(
                Comparator.comparingLong(i -> logs.get(i).storedAtMs(logs.get(i).segmentCount() - 1)));
        long activeBytes = activeBytes(logs, decisions);
        for (int i = 0; i < large.size() && activeBytes > activeBytesMax; i++) {
            final int log = large.get(i);
            activeBytes -= activeBytes(logs.get(log));
            decisions.set(log, new RetentionDecision(decisions.get(log).dropped(), true));
        }
    }

    /** Total size of the active segments that are not being rolled. */
    private static long activeBytes(List<LogFacts> logs, List<RetentionDecision> decisions) {
        long bytes = 0;
        for (int i = 0; i < logs.size(); i++) {
            bytes += decisions.get(i).rollsActive() ? 0 : activeBytes(logs.get(i));
        }
        return bytes;
    }

    private static long activeBytes(LogFacts log) {
        return log.sizeBytes(log.segmentCount() - 1);
    }
}
