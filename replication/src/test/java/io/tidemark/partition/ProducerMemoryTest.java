package io.tidemark.partition;

import static io.tidemark.partition.ProducerTable.Check.APPEND;
import static io.tidemark.partition.ProducerTable.Check.DUPLICATE;
import static io.tidemark.partition.ProducerTable.Check.UNKNOWN_PRODUCER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Producer tables that share a small budget. */
class ProducerMemoryTest {
    private static final int BYTES = 32 * 1024;
    private static final int ENTRIES = 112;
    private static final short FIRST = 0;
    private static final short SECOND = 1;
    private static final long OLD = 5;

    private final ProducerMemory memory = new ProducerMemory(BYTES, 1);
    private final ProducerTable table = inLane(new ProducerTable(memory));
    private final ProducerTable other = inLane(new ProducerTable(memory));
    private long offset = 100;
    private long nextId = 1_000;

    private static ProducerTable inLane(ProducerTable table) {
        table.moveToLane(0);
        return table;
    }

    /** The timestamp of a batch is its offset, which is also returned. */
    private long append(ProducerTable to, long producerId, short epoch, int sequence) {
        to.onBatch(producerId, epoch, sequence, offset, offset + 1, offset);
        return offset++;
    }

    private void throwaways(ProducerTable to, int count) {
        for (int i = 0; i < count; i++) {
            append(to, nextId++, FIRST, 0);
        }
    }

    @Test
    void shouldBoundAllTablesTogetherAndFreeClearedOnes() {
        throwaways(table, ENTRIES);
        assertEquals(0, memory.evictions());

        throwaways(other, 1);
        assertEquals(List.of(ENTRIES - 1, 1), List.of(table.size(), other.size()));
        assertEquals(1, memory.evictions());
        assertEquals(BYTES, memory.usedBytes());

        table.clear();
        throwaways(other, ENTRIES - 1);
        assertEquals(1, memory.evictions());
    }

    @Test
    void shouldKeepAnActiveProducerBesideThrowawayOnes() {
        ProducerTable unlimited = inLane(new ProducerTable());
        for (ProducerTable each : List.of(table, unlimited)) {
            append(each, 1, FIRST, 0);
            append(each, 1, FIRST, 1);

            throwaways(each, 2 * ProducerTable.PRODUCERS_MAX);

            assertEquals(DUPLICATE, each.check(1, FIRST, 1, 1));
        }
    }

    @Test
    void shouldEvictIdleEstablishedProducersForNewOnes() {
        for (int id = 0; id < ENTRIES; id++) {
            append(table, id, FIRST, 0);
            append(table, id, FIRST, 1);
        }

        throwaways(other, ENTRIES / 4);

        assertEquals(ENTRIES / 4, other.size());
        assertEquals(UNKNOWN_PRODUCER, table.check(0, FIRST, 2, 1));
    }

    @Test
    void shouldRejectTheRetryOfAnEvictedFirstBatchUntilTheNextEpoch() {
        long timestamp = append(table, 1, FIRST, 0);
        throwaways(other, 100_000);

        assertTrue(table.rejectIfEvicted(1, FIRST, 0, timestamp));
        assertTrue(table.rejectIfEvicted(1, FIRST, 0, timestamp));
        assertEquals(UNKNOWN_PRODUCER, table.check(1, FIRST, 1, 1));
        assertFalse(table.hasReached(1, 0));

        assertEquals(APPEND, table.check(1, SECOND, 0, 1));
        assertFalse(table.rejectIfEvicted(1, SECOND, 0, timestamp));
        // A conditional append continues with the next sequence instead.
        assertFalse(table.rejectIfEvicted(1, FIRST, 1, timestamp));
    }

    @Test
    void shouldAcceptNewProducersAfterEvictions() {
        throwaways(table, 2 * ENTRIES);
        assertFalse(table.rejectIfEvicted(1, FIRST, 0, OLD), "the filter knows that it was not evicted");

        throwaways(table, 100_000);
        assertFalse(table.rejectIfEvicted(2, FIRST, 0, offset), "it is newer than all evicted batches");
    }

    @Test
    void shouldRememberEvictionsInASnapshotForADay() {
        long timestamp = append(table, 1, FIRST, 0);
        throwaways(table, ENTRIES);
        ProducerTable restored = new ProducerTable();

        table.forEach(restored::onBatch);
        inLane(restored);

        assertEquals(ENTRIES, restored.size());
        assertTrue(restored.rejectIfEvicted(1, FIRST, 0, timestamp));
        assertFalse(restored.rejectIfEvicted(2, FIRST, 0, timestamp + 1));
        for (int hour = 0; hour <= ProducerTable.IDLE_HOURS_MAX; hour++) {
            restored.onHour();
        }
        assertFalse(restored.rejectIfEvicted(3, FIRST, 0, OLD));
    }

    @Test
    void shouldBoundATableThatIsRebuiltFromALargerLog() {
        throwaways(other, ENTRIES);
        ProducerTable opening = new ProducerTable(memory);
        long timestamp = append(opening, 1, FIRST, 0);
        throwaways(opening, 10 * ENTRIES);
        assertEquals(ENTRIES, opening.size());

        inLane(opening);

        assertEquals(ENTRIES, opening.size() + other.size());
        assertTrue(opening.rejectIfEvicted(1, FIRST, 0, timestamp));
    }
}
