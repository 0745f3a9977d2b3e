package io.tidemark.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** R43: what successive samples and the reads between them let a leader delete. */
class ConsumedDeletionTest {
    private final ConsumedDeletion deletion = new ConsumedDeletion();

    private long sample(long consumedBelow) {
        deletion.beginSample();
        return deletion.endSample(consumedBelow);
    }

    @Test
    void shouldDeleteOnlyWhatTwoSamplesInARowAllow() {
        assertEquals(0, sample(100));
        assertEquals(40, sample(40));
        assertEquals(40, sample(100));
        assertEquals(0, sample(0));
        assertEquals(0, sample(100));
        assertEquals(100, sample(120));
    }

    @Test
    void shouldKeepWhatWasReadSinceThePreviousSample() {
        sample(100);
        assertTrue(deletion.admitRead(30));
        assertEquals(30, sample(100));
        deletion.beginSample();
        assertTrue(deletion.admitRead(100));
        assertEquals(100, deletion.endSample(100));
    }

    @Test
    void shouldMakeReadsWaitForOneSampleAfterTwoPostponements() {
        sample(100);
        for (int round = 0; round < 2; round++) {
            deletion.beginSample();
            assertTrue(deletion.admitRead(0));
            assertEquals(0, deletion.endSample(100));
        }
        assertTrue(deletion.admitRead(0));

        deletion.beginSample();
        assertFalse(deletion.admitRead(99));
        assertTrue(deletion.admitRead(100));
        assertEquals(60, deletion.endSample(60));
        assertTrue(deletion.admitRead(60));
    }

    @Test
    void shouldNeverTakeARecordForOlderThanItIs() {
        // The log has one record for each nanosecond.
        for (long nowNs = 0; nowNs < 5000; nowNs++) {
            long agedBelow = deletion.agedBelow(nowNs, 1600, nowNs);
            assertTrue(agedBelow <= Math.max(0, nowNs - 1600) && agedBelow >= nowNs - 1700, "nowNs=" + nowNs);
        }
        assertEquals(0, deletion.agedBelow(5000, 100_000, 5000));
        assertEquals(5001, deletion.agedBelow(5001, 0, 5001));
    }
}
