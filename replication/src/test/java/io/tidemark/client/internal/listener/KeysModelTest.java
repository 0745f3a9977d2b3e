package io.tidemark.client.internal.listener;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Message;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs a listener that is ordered by key without threads, a broker or a real clock. After every step, it checks what a
 * crash would leave: the offset that the listener would commit must describe exactly the finished records, and no
 * delay that it has stored may end early.
 */
@Tag("slow")
class KeysModelTest {
    private static final TopicPartition NAME = new TopicPartition("in", 0);
    private static final int RUNS =
            Integer.getInteger("tidemark.runs", Boolean.getBoolean("tidemark.long") ? 1000 : 30);
    private static final int STEPS = 400;
    private static final int STEPS_TO_FINISH = 100_000;
    private static final long SHARE_BYTES = 128 * 1024;
    private static final long EPOCH_MS = 1_700_000_000_000L;
    private static final int VALUE_BYTES_MAX = 40_000;
    private static final String STUCK_KEY = "0";

    private final Set<String> versions = new HashSet<>();

    @Test
    void shouldHandleEachRecordOnceAndInItsKeysOrderThroughCrashesAndLosses() {
        long first = TestSeed.get();
        for (long seed = first; seed < first + RUNS; seed++) {
            try {
                new Run(seed).run();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("replay with -Dtidemark.seed=" + seed, e);
            }
        }
        assertTrue(RUNS < 30 || versions.containsAll(List.of("tidemark.keys:1:", "tidemark.keys:2:")), "" + versions);
    }

    private final class Run {
        private final SplittableRandom random;
        private final FakeLog log = new FakeLog(NAME);
        private final ListenerSettings settings;
        private final int keyCount;
        private final int valueBytes;
        private final int failurePercent;
        private final int stuckPercent;
        private final long heapBytes;
        private final AtomicInteger slept = new AtomicInteger();

        /** The earliest time of the next attempt, for the offsets whose delay has begun. */
        private Map<Long, Long> dueNs = new HashMap<>();

        private Map<Long, Long> storedDueNs = new HashMap<>();
        private BitSet finished = new BitSet();
        private OffsetAndMetadata stored = new OffsetAndMetadata(0);
        private BitSet storedFinished = new BitSet();
        private Member member;
        private boolean isDisturbing = true;
        private boolean isStuck = true;
        private long nowNs;

        /** The listener would treat an error in a handler as a failed attempt. */
        private Throwable violation;

        Run(long seed) {
            random = new SplittableRandom(seed);
            int workers = pick(1, 2, 8, 300);
            keyCount = pick(1, 3, 20, 1000);
            valueBytes = pick(10, 2000, VALUE_BYTES_MAX);
            failurePercent = pick(0, 5, 60);
            stuckPercent = keyCount == 1000 ? pick(0, 90) : 0;
            heapBytes = (long) pick(1, 64) << 20;
            List<Long> delaysMs = random.nextBoolean() ? List.of() : List.of(50L, 6000L, 20_000L);
            int attempts = delaysMs.isEmpty() ? 3 : 1;
            ConsumerConfig config = ConsumerConfig.builder().build();
            long backoffNs = MILLISECONDS.toNanos(pick(0, 200));
            long foreverNs = Long.MAX_VALUE / 8;
            settings = new ListenerSettings(
                    "in", "g", workers, attempts, backoffNs, null, false, null, 0, foreverNs, 1, config, delaysMs, true,
                    0);
            member = new Member();
        }

        private int pick(int... choices) {
            return choices[random.nextInt(choices.length)];
        }

        void run() {
            for (int step = 0; step < STEPS; step++) {
                disturb();
                member.step();
            }
            isDisturbing = false;
            stepUntil("the other keys", () -> log.entries.stream().allMatch(this::isFinishedOrStuck));
            isStuck = false;
            stepUntil(
                    "the last commit",
                    () -> log.positionAt(log.entries.size()).offset() == stored.offset()
                            && stored.metadata().isEmpty()
                            && log.entries.stream().allMatch(this::isFinishedOrStuck));
            assertEquals(0, slept.get());
        }

        private boolean isFinishedOrStuck(ConsumedRecord record) {
            return !isOpen(record) || isStuck(record) || (isStuck && member.isBlocked());
        }

        private boolean isOpen(ConsumedRecord record) {
            return record.value() != null && !finished.get((int) record.offset());
        }

        private boolean isStuck(ConsumedRecord record) {
            return isStuck
                    && record.key() != null
                    && Integer.parseInt(new String(record.key(), UTF_8)) % 100 <= stuckPercent;
        }

        private void stepUntil(String what, BooleanSupplier condition) {
            // Ends every backoff and delay.
            nowNs += MILLISECONDS.toNanos(30_000) + Sleepers.PAUSE_MAX_NS;
            for (int step = 0; !condition.getAsBoolean(); step++) {
                assertTrue(step < STEPS_TO_FINISH, "no progress towards " + what);
                member.step();
            }
        }

        private void disturb() {
            int choice = random.nextInt(1000);
            if (choice < 100) {
                append(random.nextInt(40));
            } else if (choice < 105) {
                log.elect();
            } else if (choice < 125) {
                takeOver();
            } else if (choice < 133) {
                losePower();
            } else if (choice < 136) {
                // A tool moves the offset back, and keeps its metadata.
                long offset = Math.min(log.entries.size(), stored.offset()) - 1 - random.nextInt(20);
                restartAt(offset);
            } else if (choice < 138 && stored.offset() <= log.entries.size()) {
                // A topic is created again, ends earlier, and has the same epochs.
                long offset = stored.offset();
                truncate((int) offset + random.nextInt(log.entries.size() - (int) offset + 1));
                log.topicId = new UUID(random.nextLong(), 1);
                append(200);
                restartAt(offset);
            } else if (choice < 142) {
                restore();
            } else if (choice < 145 && stored.metadata().startsWith("tidemark.keys:2:") && isStoredCurrent()) {
                // A member of release 0.9 ignores the text, and commits the same offset without it.
                stored = Positions.with(stored, "");
                restartAt(stored.offset());
            } else if (choice < 155) {
                nowNs += MILLISECONDS.toNanos(5000);
            }
        }

        /** Returns whether the log has lost nothing that the stored offset has passed. */
        private boolean isStoredCurrent() {
            Progress progress = Progress.decode(stored, log.topicId, 0);
            OffsetAndMetadata cursor = progress == null ? stored : progress.cursor();
            return cursor.offset() <= log.entries.size()
                    && log.positionAt(cursor.offset()).leaderEpoch() == cursor.leaderEpoch();
        }

        /** The backup lacks the latest records, and producers then fill their offsets. */
        private void restore() {
            if (!isStoredCurrent()) {
                return;
            }
            Progress progress = Progress.decode(stored, log.topicId, 0);
            int end = log.entries.size() - random.nextInt(Math.min(100, log.entries.size()) + 1);
            boolean keepsProgress = progress == null
                    || (end > 0
                            && log.positionAt(end).leaderEpoch()
                                    >= progress.cursor().leaderEpoch());
            truncate(end);
            stored = Progress.restored(stored, log.restore(new UUID(random.nextLong(), 2)), offset -> 0);
            stored = new OffsetAndMetadata(stored.offset(), stored.offset() == 0 ? -1 : 0, stored.metadata());
            append(150);
            if (keepsProgress) {
                takeOver();
            } else {
                restartAt(stored.offset());
            }
        }

        private void losePower() {
            truncate(log.entries.size() - random.nextInt(Math.min(200, log.entries.size()) + 1));
            log.elect();
            append(random.nextInt(3) * 100);
        }

        private void append(int count) {
            for (int i = 0; i < count; i++) {
                int kind = random.nextInt(20);
                String key = kind == 0 && !settings.hasDelays()
                        ? null
                        : kind < 6 ? STUCK_KEY : Integer.toString(random.nextInt(keyCount));
                log.append(key, kind == 19 ? null : new byte[random.nextInt(valueBytes)]);
            }
        }

        private void truncate(int end) {
            log.truncate(end);
            finished.clear(end, Integer.MAX_VALUE);
            storedFinished.clear(end, Integer.MAX_VALUE);
            dueNs.keySet().removeIf(offset -> offset >= end);
            storedDueNs.keySet().removeIf(offset -> offset >= end);
        }

        private void restartAt(long offset) {
            if (offset >= 0) {
                stored = Positions.with(log.positionAt(offset), stored.metadata());
                storedFinished = new BitSet();
                storedFinished.set(0, (int) offset);
                storedDueNs = new HashMap<>();
                takeOver();
            }
        }

        private void takeOver() {
            finished = (BitSet) storedFinished.clone();
            dueNs = new HashMap<>(storedDueNs);
            slept.set(0);
            member = new Member();
        }

        /** One owner of the partition. Its handlers take long by running further steps. */
        private final class Member {
            private final FakeLog.Reader reader = log.new Reader(stored);
            private final List<Runnable> tasks = new ArrayList<>();
            private final Set<String> running = new HashSet<>();
            private final Backlogs backlogs;
            private final Scheduler scheduler;
            private int depth;

            Member() {
                Handling<byte[]> handling = new Handling<>(
                        ValueCodec.bytes(),
                        messages -> handle(messages.get(0)),
                        new ErrorRules(List.of()),
                        new AtomicBoolean());
                ClientAgent.Clocks clocks = new ClientAgent.Clocks(() -> nowNs, () -> EPOCH_MS + nowNs / 1_000_000);
                RetryTopic retries = new RetryTopic(null, clocks, settings, null);
                Turn.Context context = new Turn.Context(settings, handling, null, null, retries, () -> nowNs, () -> {});
                // With this time, the limit on warnings never ends.
                ListenerReport report = new ListenerReport(settings, Long.MAX_VALUE / 2);
                backlogs = new Backlogs(
                        context,
                        report,
                        topic -> new TopicDescription(topic, log.topicId, List.of(), Map.of(), false),
                        heapBytes,
                        slept);
                scheduler = new Scheduler(backlogs, context, tasks::add, null, new Isolation(timeNs -> false));
                backlogs.assign(reader.consumer, List.of(NAME));
                backlogs.limit(SHARE_BYTES, nowNs);
                reader.poll(backlogs, random.nextInt(3), nowNs);
            }

            /** Returns whether stuck keys have used up the sleepers' memory and the places. */
            boolean isBlocked() {
                return slept.get() >= heapBytes / 6400
                        && backlogs.assigned().get(0).ordering().keysFailure() != null;
            }

            void step() {
                nowNs += MILLISECONDS.toNanos(pick(0, 1, 1, 30, 150));
                backlogs.readCommitted(nowNs);
                scheduler.endTurns(nowNs);
                scheduler.startTurns(nowNs);
                backlogs.limit(SHARE_BYTES, nowNs);
                reader.poll(backlogs, pick(0, 1, 50, 2000), nowNs);
                for (int count = pick(0, 1, 5, 300); count > 0 && !tasks.isEmpty(); count--) {
                    tasks.remove(random.nextInt(tasks.size())).run();
                }
                if (violation != null) {
                    throw new AssertionError(violation);
                }
                long recordBytes = valueBytes + 200L;
                // Woken keys bring the records that they have kept.
                long wokenBytes = slept.get() == 0 ? 0 : SHARE_BYTES / 16 + recordBytes;
                long excessBytes = Math.min(heapBytes / 4, settings.workers() * recordBytes);
                long bytesMax = SHARE_BYTES + excessBytes + wokenBytes + 2 * recordBytes;
                long bytes = backlogs.assigned().get(0).ordering().bytes();
                assertTrue(bytes <= bytesMax, () -> "too much memory: " + bytes + " of " + bytesMax);
                commit();
            }

            private void commit() {
                OffsetAndMetadata offset = backlogs.committable(false).get(NAME);
                checkExact(offset);
                versions.add(
                        offset.metadata().isEmpty() ? "" : offset.metadata().substring(0, 16));
                if (random.nextInt(4) == 0) {
                    stored = offset;
                    storedFinished = (BitSet) finished.clone();
                    storedDueNs = new HashMap<>(dueNs);
                    // The listener learns of a failure when it applies the turn.
                    backlogs.tasks()
                            .turns()
                            .forEach(turn -> turn.records().forEach(record -> storedDueNs.remove(record.offset())));
                }
            }

            /** Covers the records that the listener knows. The next owner finds a loss by the epochs. */
            private void checkExact(OffsetAndMetadata offset) {
                Progress progress = Progress.decode(offset, log.topicId, 0);
                OffsetAndMetadata cursor = progress == null ? offset : progress.cursor();
                Map<Integer, Long> listed = new HashMap<>();
                if (progress != null) {
                    progress.keys().forEach(key -> listed.put(key.hash(), key.offset()));
                }
                for (ConsumedRecord record : log.entries) {
                    if (record.value() != null && record.leaderEpoch() <= cursor.leaderEpoch()) {
                        long at = record.offset();
                        boolean isFinished = finished.get((int) at);
                        long from = listed.getOrDefault(Progress.hashOf(record.key(), at), cursor.offset());
                        assertTrue(isFinished || at >= offset.offset(), "committed too far");
                        assertEquals(isFinished, at < from, () -> record + ", " + offset);
                    }
                }
            }

            private void handle(Message<byte[]> message) throws IOException {
                ConsumedRecord record = message.record();
                String key = record.key() == null ? "@" + record.offset() : new String(record.key(), UTF_8);
                try {
                    assertTrue(running.add(key), "two handlers for a key");
                    checkIsNext(record);
                    takeTime();
                } catch (RuntimeException | AssertionError e) {
                    violation = violation == null ? e : violation;
                } finally {
                    running.remove(key);
                }
                if (isStuck(record) || (isDisturbing && random.nextInt(100) < failurePercent)) {
                    // Without room to sleep, a key begins no delay.
                    if (settings.hasDelays() && isInLog(record) && heapBytes > 1 << 20) {
                        long delayMs = settings.delaysMs().get(Math.min(message.attempt(), 3) - 1);
                        dueNs.put(record.offset(), nowNs + MILLISECONDS.toNanos(delayMs));
                    }
                    throw new IOException("injected");
                }
                if (isInLog(record)) {
                    finished.set((int) record.offset());
                }
            }

            private void takeTime() {
                if (depth < 3 && random.nextInt(30) == 0) {
                    depth++;
                    if (isDisturbing && random.nextInt(20) == 0) {
                        losePower();
                    }
                    for (int steps = random.nextInt(16); steps > 0; steps--) {
                        step();
                    }
                    depth--;
                }
            }

            @SuppressWarnings("ReferenceEquality")
            private boolean isInLog(ConsumedRecord record) {
                return record.offset() < log.entries.size() && log.entries.get((int) record.offset()) == record;
            }

            private void checkIsNext(ConsumedRecord record) {
                if (!isInLog(record)) {
                    return;
                }
                int offset = (int) record.offset();
                assertFalse(finished.get(offset), "repeated " + record);
                assertTrue(nowNs >= dueNs.getOrDefault(record.offset(), 0L), "before its delay " + record);
                ConsumedRecord overtaken = log.entries.subList(0, record.key() == null ? 0 : offset).stream()
                        .filter(other -> isOpen(other))
                        .filter(other -> Arrays.equals(other.key(), record.key()))
                        .findFirst()
                        .orElse(null);
                assertNull(overtaken, "overtaken by " + record);
            }
        }
    }
}
