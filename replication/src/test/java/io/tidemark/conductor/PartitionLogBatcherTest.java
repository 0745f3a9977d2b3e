package io.tidemark.conductor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

/** Merging of log lines about partitions. */
class PartitionLogBatcherTest {
    private final List<String> lines = new ArrayList<>();
    private final PartitionLogBatcher batcher = new PartitionLogBatcher((level, line) -> lines.add(line));

    @Test
    void shouldMergeReplicasThatCatchUpOnePerSecond() {
        for (int i = 0; i < 60; i++) {
            batcher.tick(i * 1_000_000_000L);
            batcher.addWithBackoff("Expanding", "t-" + i, "", "caught up");
        }
        batcher.flush();

        assertEquals(7, lines.size(), lines::toString);
        assertEquals("Expanding t-32 (and 27 more: t-33, t-34, t-35, t-36, ...): caught up", lines.get(6));
    }

    @Test
    void shouldKeepTheOrderOfRepeatedChanges() {
        List.of("out", "in", "out").forEach(event -> batcher.add(Level.INFO, event, "t-0", "", () -> "lag"));
        batcher.flush();

        assertEquals(List.of("out t-0: lag", "in t-0: lag", "out t-0: lag"), lines);
    }
}
