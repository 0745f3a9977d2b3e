package io.tidemark.coordinator.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordinator.group.GroupLog;
import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.coordinator.transaction.TransactionRecord.State;
import io.tidemark.testing.TestSeed;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.TransactionRef;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The ids of one coordinator and their expiry, on a log in memory. */
final class TransactionIdsTest {
    private static final long HOUR_MS = Duration.ofHours(1).toMillis();
    private static final long WEEK_MS = GroupSettings.ID_EXPIRATION_DEFAULT_MS;

    private final FakeIdLog log = new FakeIdLog();
    private GroupSettings settings = settings(WEEK_MS, 64 * 1024);
    private ToLongFunction<String> hash = id -> IdIndex.hash(1, id);
    private TransactionIds ids = new TransactionIds(settings, log, hash);
    private IdExpiry expiry = new IdExpiry(ids, log, WEEK_MS);
    private long nowMs;
    private long producerIds;

    private static GroupSettings settings(long expirationMs, long idBytes) {
        return new GroupSettings(Long.MAX_VALUE, 0, 1 << 20, expirationMs, idBytes);
    }

    /** Starts the next coordinator, on a clock of its own. The log is compacted before it reads that offset. */
    private void restart(long compactAt) {
        ids.release();
        assertEquals(0, settings.idMemory().usedBytes() + settings.memory().usedBytes());
        ids = new TransactionIds(settings, log, hash);
        expiry = new IdExpiry(ids, log, settings.idExpirationMs());
        for (long at = 0; at < log.end; at++) {
            if (at == compactAt) {
                log.compact();
            }
            GroupLog.Entry entry = log.entries.get(at);
            assertTrue(entry == null || ids.replay(entry, at) || expiry.replay(entry));
        }
        nowMs = -3 * nowMs - WEEK_MS;
        ids.start();
        expiry.start(nowMs);
    }

    private TransactionRecord record(State state) {
        TransactionRef ref = new TransactionRef(++producerIds, (short) 0, 1);
        return new TransactionRecord(
                ref, state, 1000, -1, new TransactionRef(7, (short) 0, TransactionRef.ANY), 0, List.of());
    }

    private TransactionRecord store(String id, State state) {
        TransactionRecord record = record(state);
        assertEquals(GroupReply.OK, ids.store(id, record));
        expiry.onUsed(nowMs);
        return record;
    }

    private void storeMany(String prefix, int count) {
        for (int i = 0; i < count; i++) {
            store(prefix + i, State.COMMITTED);
        }
    }

    private void pass(long durationMs) {
        long endMs = nowMs + durationMs;
        while (expiry.deadlineMs() <= endMs) {
            nowMs = expiry.deadlineMs();
            expiry.onTime(nowMs);
        }
        nowMs = endMs;
    }

    @Test
    @Tag("slow")
    void shouldAgreeWithAMapThroughCollisionsCompactionAndRestarts() {
        Random random = new Random(TestSeed.get());
        hash = id -> IdIndex.hash(1, Integer.toString(id.hashCode() % 20));
        restart(0);
        Map<String, TransactionRecord> expected = new TreeMap<>();
        Set<String> unlisted = new HashSet<>();
        List<State> states = List.of(State.values());
        long page = 0;
        for (int step = 0; step < (Boolean.getBoolean("tidemark.long") ? 500_000 : 10_000); step++) {
            String id = "id-" + random.nextInt(100);
            assertEquals(expected.get(id), ids.get(id), id);
            int choice = random.nextInt(100);
            if (choice < 60 && expected.containsKey(id) && expected.get(id).isEnding()) {
                ids.complete(id);
                expected.put(id, expected.get(id).completed());
            } else if (choice < 60) {
                expected.put(id, store(id, states.get(random.nextInt(states.size()))));
            } else if (choice < 90) {
                page = ids.list(page, (listed, record) -> {
                    assertEquals(expected.get(listed), record, listed);
                    unlisted.remove(listed);
                });
                if (page == TransactionIds.END) {
                    assertEquals(Set.of(), unlisted);
                    unlisted.addAll(expected.keySet());
                    page = 0;
                }
            } else if (choice < 97) {
                assertTrue(ids.storeCompleted());
            } else if (choice < 99) {
                log.compact();
            } else {
                assertTrue(ids.storeCompleted());
                restart(log.end - random.nextInt(100));
            }
            assertEquals(10L * expected.size(), settings.idMemory().usedBytes());
        }
    }

    @Test
    void shouldNotWaitForTheDisk() {
        storeMany("id-", 100);
        log.isCold = true;

        assertFalse(ids.prepare("id-0"));
        assertFalse(ids.prepareList(0));
        assertTrue(ids.prepare("id-99") && ids.prepare("new"));
        pass(WEEK_MS);
        assertTrue(ids.removeSomeBelow(log.end));
        assertEquals(100, ids.size());

        log.isCold = false;
        assertTrue(ids.prepare("id-0"));
        log.isCold = true;
        assertNotNull(ids.get("id-0"));
    }

    @Test
    void shouldRejectOnlyNewIdsAtTheLimit() {
        settings = settings(WEEK_MS, 2000);
        restart(0);
        storeMany("id-", 200);
        assertEquals(0, settings.memory().usedBytes());

        String full = ids.store("new", record(State.EMPTY)).message();
        assertTrue(full.contains("raise transactional.id.memory.bytes"), full);
        assertEquals(1, settings.idMemory().rejections());
        store("id-0", State.ONGOING);

        // A lower limit does not keep the stored ids from loading.
        settings = settings(WEEK_MS, 1024);
        restart(0);
        assertEquals(200, ids.size());
        store("id-1", State.ONGOING);
    }

    @Test
    void shouldExpireIdleIdsAfterThePeriodOfAllCoordinatorsTogether() {
        storeMany("old-", 100);
        store("open", State.ONGOING);
        store("ending", State.COMMITTING);
        for (int day = 0; day < 7; day++) {
            assertEquals(102, ids.size());
            store("old-0", State.ABORTED);
            pass(24 * HOUR_MS);
            restart(0);
        }
        assertEquals(102, ids.size());
        ids.complete("ending");
        assertNotNull(ids.get("old-1"));

        pass(3 * HOUR_MS);
        assertEquals(3, ids.size());
        restart(-1);
        assertEquals(30, settings.idMemory().usedBytes());
        assertNull(ids.get("old-1"));
        assertNotNull(ids.get("old-0"));
    }

    @Test
    void shouldRemoveIdsInStepsAndRepeatRejectedTombstones() {
        storeMany("id-", 100);
        pass(WEEK_MS);
        log.room = 2;
        pass(3 * HOUR_MS);
        assertTrue(ids.size() > 90, "size=" + ids.size());

        log.room = 5;
        log.compact();
        pass(HOUR_MS);
        restart(-1);
        assertEquals(0, ids.size());
        assertEquals(Long.MAX_VALUE, expiry.deadlineMs());
    }

    @Test
    void shouldApplyAChangedPeriodToTheStoredIds() {
        settings = settings(Long.MAX_VALUE, 64 * 1024);
        restart(0);
        List<Integer> sizes = new ArrayList<>();
        for (String prefix : List.of("old-", "new-")) {
            storeMany(prefix, 10);
            pass(WEEK_MS);
            sizes.add(ids.size());
        }
        settings = settings(WEEK_MS + 24 * HOUR_MS, 64 * 1024);
        restart(0);
        pass(HOUR_MS);
        sizes.add(ids.size());

        assertEquals(List.of(10, 20, 10), sizes);
    }

    @Test
    void shouldSpreadSimilarIdsOverTheIndex() {
        long seed = TestSeed.get();
        IdIndex index = new IdIndex();
        Map<Boolean, Integer> collisions = new HashMap<>();
        for (int i = 0; i < 125_000; i++) {
            long idHash = IdIndex.hash(seed, "job-" + i % 16 + "-" + i / 16);
            collisions.merge(index.find(idHash, 0) != IdIndex.NONE, 1, Integer::sum);
            index.add(idHash, i);
        }
        // 29 are expected among 28 bits.
        assertTrue(collisions.getOrDefault(true, 0) < 100, collisions::toString);
    }
}
