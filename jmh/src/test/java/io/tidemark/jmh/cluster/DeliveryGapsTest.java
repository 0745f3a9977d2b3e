package io.tidemark.jmh.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeliveryGapsTest {
    private static final long MS = 1_000_000;

    private final DeliveryGaps gaps = new DeliveryGaps(1);

    @BeforeEach
    void sendTwoRecords() {
        gaps.onOwner(0, 0, 0);
        gaps.onSend(0, false, 10 * MS);
        gaps.onSend(0, false, 11 * MS);
    }

    @Test
    void onlyTheOwnersSlowHandlerShortensAGap() {
        gaps.onSlowHandler(0, 0, 30 * MS);
        gaps.onSlowHandler(1, 0, 90 * MS);
        gaps.onDelivery(0, 0, 0, 100 * MS);
        assertEquals(70.0, gaps.metrics().get("gap-ms"));
    }

    @Test
    void aPartitionThatReturnsHasMoved() {
        gaps.onOwner(1, 0, 20 * MS);
        gaps.onDelivery(0, 0, 0, 100 * MS);
        gaps.onDelivery(0, 0, 1, 105 * MS);
        assertEquals(Map.of("gap-ms", 5.0, "moved-gap-ms", 90.0, "moves", 2.0, "repeats", 0.0), gaps.metrics());
    }

    @Test
    void aRepeatedRecordDoesNotEndAGap() {
        gaps.onDelivery(0, 0, 0, 20 * MS);
        gaps.onDelivery(0, 0, 0, 50 * MS);
        assertFalse(gaps.isAllDelivered());
        gaps.onDelivery(0, 0, 1, 100 * MS);
        assertEquals(80.0, gaps.metrics().get("gap-ms"));
    }

    @Test
    void aSkippedRecordFailsTheSample() {
        gaps.onDelivery(0, 0, 1, 20 * MS);
        assertThrows(IllegalStateException.class, gaps::metrics);
    }
}
