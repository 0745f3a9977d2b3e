package io.tidemark.pipeline.progress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.ProducerTable;
import io.tidemark.pipeline.ring.LaneProxy;
import io.tidemark.pipeline.ring.LaneRing;
import io.tidemark.pipeline.ring.LaneWaker;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.LogHandle;
import io.tidemark.pipeline.state.PartitionGauge;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SyncAgentTest {
    private Log log;

    @BeforeEach
    void open(@TempDir Path directory) {
        log = Log.open(directory);
    }

    @AfterEach
    void close() {
        log.close();
    }

    @Test
    void shouldFsyncMoreLogsThanTheAgentHasRoomFor() {
        LaneProxy unpolled = new LaneProxy(new LaneRing(8, new LaneWaker()));
        SyncAgent agent = new SyncAgent("sync", unpolled, () -> 0);
        PartitionId pid = new PartitionId(new UUID(1, 1), 0);

        LogHandle handle = new LogHandle(log, new ProducerTable(), -1, new PartitionGauge());
        LanePartition partition = new LanePartition(pid, handle);
        for (int i = 0; i < SyncAgent.QUEUE_MAX; i++) {
            assertTrue(agent.offer(partition), "offer " + i);
        }
        SyncRequests requests = new SyncRequests(agent);
        requests.add(partition);
        requests.send();
        assertFalse(agent.offer(partition));
        assertTrue(agent.isAwaited());
        // Eight results fill the ring, a ninth waits, and the agent pauses.
        assertEquals(9, agent.doWork());
        assertEquals(0, agent.doWork());
        // The watchdog sees the progress, and does not blame the disk while the agent waits for the lane.
        assertEquals(8, agent.replies());
        assertFalse(agent.isAwaited());
        requests.send();
        for (int i = 0; i < 8; i++) {
            assertTrue(agent.offer(partition), "offer " + i);
        }
        assertFalse(agent.offer(partition));
    }
}
