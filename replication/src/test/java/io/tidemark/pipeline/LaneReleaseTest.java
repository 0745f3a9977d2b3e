package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.partition.PartitionId;
import io.tidemark.wire.ErrorCode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Releasing the partitions of a deleted topic. */
class LaneReleaseTest extends LaneFixture {
    private static final int LONG_MS = 60_000;

    private PartitionId doomed;

    @BeforeEach
    void create() {
        doomed = three();
    }

    // Pending requests fail immediately, later ones get UNKNOWN_TOPIC, and another thread can take over the log.
    @Test
    void shouldFailPendingRequestsAndReleaseTheLog() {
        cluster.node(2).transport().frozen = true;
        cluster.node(3).transport().frozen = true;
        long produce = client.produce(doomed, 0, ALL, "a");
        long consume = client.consume(doomed, 0, LONG_MS);
        cluster.run();
        assertFalse(client.isReplied(produce));
        assertFalse(client.isReplied(consume));
        AtomicInteger released = new AtomicInteger();

        assertTrue(cluster.node(1).proxy().release(doomed, released::incrementAndGet));
        cluster.run();

        assertEquals(1, released.get());
        assertEquals(ErrorCode.NOT_LEADER, client.reply(produce).code());
        assertNotEquals(ErrorCode.NONE, client.reply(consume).code());
        long late = client.produce(doomed, 0, ALL, "b");
        cluster.run();
        assertEquals(ErrorCode.UNKNOWN_TOPIC, client.reply(late).code());
        assertEquals(1, cluster.node(1).log(doomed).logEndOffset());
        // This would fail if the lane's thread still owned the log.
        CompletableFuture.runAsync(() -> cluster.node(1).log(doomed).truncateTo(0))
                .join();
    }

    // A follower releases its log too: it stops appending the leader's batches, and other partitions continue.
    @Test
    void shouldLeaveOtherPartitionsAlone() {
        PartitionId kept = cluster.create(1, 2, 1, 2, 3);
        cluster.advanceMs(1000);
        cluster.node(2).transport().frozen = true;
        cluster.node(2).proxy().release(doomed, () -> {});
        long lost = client.produce(doomed, 0, ALL, "a");
        cluster.run();
        cluster.node(2).transport().frozen = false;
        long stored = client.produce(kept, 0, ALL, "b");
        cluster.run();

        assertEquals(ErrorCode.NONE, client.reply(stored).code());
        assertEquals(0, cluster.node(2).log(doomed).logEndOffset());
        assertEquals(1, cluster.node(2).log(kept).logEndOffset());
        assertFalse(client.isReplied(lost));
    }

    @Test
    void shouldReleaseWhatItDoesNotHave() {
        AtomicInteger released = new AtomicInteger();
        cluster.node(1).proxy().release(doomed, released::incrementAndGet);
        cluster.node(1).proxy().release(doomed, released::incrementAndGet);
        cluster.run();
        assertEquals(2, released.get());
    }
}
