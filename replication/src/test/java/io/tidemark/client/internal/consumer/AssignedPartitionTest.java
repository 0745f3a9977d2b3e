package io.tidemark.client.internal.consumer;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

final class AssignedPartitionTest {
    // seekToEnd waits for the end offset while chunks from before the seek fill the queue.
    @Test
    void shouldAskForTheEndOfTheLogWhileOldChunksWait() {
        final AssignedPartition partition = new AssignedPartition("t", 0);
        partition.fetch.restart(0, 7, List.of());
        partition.fetch.chunks.set(2);
        assertFalse(partition.fetch.isDue(1, 2), "the consumer is behind");

        partition.fetch.restart(partition.seek(AssignedPartition.END), AssignedPartition.END, List.of());

        assertTrue(partition.fetch.isDue(1, 2), "asking for an offset brings no chunk");
        partition.fetch.resolve(9);
        assertFalse(partition.fetch.isDue(1, 2), "the old chunks still wait");
    }
}
