package io.tidemark.kafka.records;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.partition.PartitionId;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ProducerRetriesTest {
    private static final PartitionId PARTITION = new PartitionId(new UUID(1, 2), 0);
    private static final short EPOCH = 0;

    private long nowNs;
    private final ProducerRetries retries = new ProducerRetries(() -> nowNs);

    private boolean isOldest(long producerId, int sequence) {
        return retries.onBatch(PARTITION, producerId, EPOCH, sequence);
    }

    @Test
    void shouldRecognizeOnlyTheFirstBatchOfEachRetryAcrossTheWrap() {
        retries.onRejected(PARTITION, 1, EPOCH, Integer.MAX_VALUE);
        for (int round = 0; round < 2; round++) {
            assertTrue(isOldest(1, Integer.MAX_VALUE));
            // The reply to a later batch of the previous round.
            retries.onRejected(PARTITION, 1, EPOCH, 1);
            assertFalse(isOldest(1, 0));
            assertFalse(isOldest(1, 1));
        }
        retries.onStored(PARTITION, 1, EPOCH);
        assertFalse(isOldest(1, 1));
    }

    @Test
    void shouldMakeRoomOnlyAfterTheTrackedProducersHadTimeToRetry() {
        int extra = ProducerRetries.PRODUCERS_MAX;
        for (int id = 0; id <= extra; id++) {
            retries.onRejected(PARTITION, id, EPOCH, 5);
        }
        assertTrue(isOldest(0, 5));
        assertFalse(isOldest(extra, 5));

        nowNs += ProducerRetries.KEPT_NS + 1;
        retries.onRejected(PARTITION, extra, EPOCH, 5);
        assertTrue(isOldest(extra, 5));
        assertFalse(isOldest(1, 5));
    }
}
