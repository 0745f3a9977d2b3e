package io.tidemark.client.internal.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.client.OffsetAndMetadata;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Restores a progress whose cursor is 60 in epoch 4, with one key at 10 and one at 40. */
final class RestoredProgressTest {
    private static final UUID FORMER = new UUID(1, 1);
    private static final UUID NEW = new UUID(2, 2);
    private static final int NEW_EPOCH = 1;
    private static final Progress.Key FIRST = new Progress.Key(1, 10, 2, new Progress.Wait(3, 1, false, 1_800_000_000));
    private static final Progress.Key SECOND = new Progress.Key(2, 40, 0);
    private static final OffsetAndMetadata COMMITTED = stored(FORMER, 60, 4, FIRST, SECOND);

    private static OffsetAndMetadata stored(UUID topicId, long cursor, int epoch, Progress.Key... keys) {
        Progress progress = new Progress(new OffsetAndMetadata(cursor, epoch, ""), List.of(keys), true);
        return new OffsetAndMetadata(keys[0].offset(), progress.encode(topicId, 7));
    }

    private static Progress.RestoredLog log(long start, long end, Map<Integer, Long> epochs) {
        return new Progress.RestoredLog(FORMER, NEW, 7, start, end, new TreeMap<>(epochs));
    }

    private static OffsetAndMetadata restore(long start, long end, Map<Integer, Long> epochs) {
        return Progress.restored(COMMITTED, log(start, end, epochs), offset -> NEW_EPOCH);
    }

    @Test
    void shouldKeepEverythingWithTheNewIdAndEpoch() {
        OffsetAndMetadata expected = stored(NEW, 60, NEW_EPOCH, FIRST, SECOND);
        assertEquals(expected, restore(0, 60, Map.of(4, 0L)));
        assertEquals(expected, restore(0, 90, Map.of(2, 0L, 4, 55L, 6, 60L)));
    }

    @Test
    void shouldEndWhereTheRestoredLogEnds() {
        assertEquals(stored(NEW, 41, NEW_EPOCH, FIRST, SECOND), restore(0, 41, Map.of(4, 0L)));
        assertEquals(stored(NEW, 40, NEW_EPOCH, FIRST), restore(0, 40, Map.of(4, 0L)));
        assertEquals(new OffsetAndMetadata(10), restore(0, 10, Map.of(4, 0L)));
        assertEquals(new OffsetAndMetadata(5), restore(0, 5, Map.of(4, 0L)));
    }

    @Test
    void shouldKeepAKeyOpenWhoseFirstRecordIsGone() {
        assertEquals(stored(NEW, 60, NEW_EPOCH, new Progress.Key(1, 20, 0), SECOND), restore(20, 90, Map.of(4, 15L)));
        assertEquals(new OffsetAndMetadata(70), restore(70, 90, Map.of(4, 15L)));
    }

    @Test
    void shouldNotCountRecordsAsFinishedThatHaveReplacedLostOnes() {
        assertEquals(stored(NEW, 30, NEW_EPOCH, FIRST), restore(0, 90, Map.of(4, 0L, 5, 30L)));
        assertEquals(new OffsetAndMetadata(8), restore(0, 90, Map.of(4, 0L, 5, 8L)));
        assertEquals(new OffsetAndMetadata(8), restore(0, 90, Map.of(3, 0L, 5, 8L)));
    }

    @Test
    void shouldKeepOnlyTheOffsetIfAnEpochIsUnknown() {
        assertEquals(new OffsetAndMetadata(10), restore(0, 90, Map.of(3, 0L)));
        assertEquals(new OffsetAndMetadata(10), restore(0, 90, Map.of(3, 0L, 5, 70L)));
        assertEquals(new OffsetAndMetadata(10), Progress.restored(COMMITTED, log(0, 90, Map.of(4, 0L)), offset -> -1));
    }

    @Test
    void shouldLeaveOtherTextsAsTheyAre() {
        Progress.RestoredLog log = log(0, 90, Map.of(4, 0L));
        assertEquals(
                new OffsetAndMetadata(90, "mine"),
                Progress.restored(new OffsetAndMetadata(95, 4, "mine"), log, offset -> NEW_EPOCH));
        OffsetAndMetadata ofAnAncestor = stored(new UUID(3, 3), 60, 4, FIRST);
        assertNull(Progress.decode(Progress.restored(ofAnAncestor, log, offset -> NEW_EPOCH), NEW, 7));
    }
}
