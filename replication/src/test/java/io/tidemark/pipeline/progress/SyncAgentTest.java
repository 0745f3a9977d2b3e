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
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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

    private SyncQueue queue(int ringSize) {
        return new SyncQueue("sync", new LaneProxy(new LaneRing(ringSize, new LaneWaker())), () -> 0);
    }

    private LanePartition partition() {
        LogHandle handle = new LogHandle(log, new ProducerTable(), -1, new PartitionGauge());
        return new LanePartition(new PartitionId(new UUID(1, 1), 0), handle);
    }

    private static void runUntilIdle(SyncAgent agent) {
        while (agent.doWork() > 0) {
            // Each request takes two cycles.
        }
    }

    @Test
    void shouldFsyncMoreLogsThanTheQueueHasRoomFor() {
        SyncQueue queue = queue(8);
        SyncAgent agent = queue.agents().get(0);
        LanePartition partition = partition();
        SyncRequests requests = new SyncRequests(queue);
        for (int i = 0; i <= SyncQueue.QUEUE_MAX; i++) {
            requests.add(partition);
        }
        requests.send();
        assertFalse(queue.offer(partition));
        assertTrue(agent.isAwaited());
        // Eight results fill the ring, a ninth waits, and the agent pauses.
        runUntilIdle(agent);
        // The watchdog sees the progress, and does not blame the disk while the agent waits for the lane.
        assertEquals(8, agent.replies());
        assertFalse(agent.isAwaited());
        requests.send();
        for (int i = 0; i < 8; i++) {
            assertTrue(queue.offer(partition), "offer " + i);
        }
        assertFalse(queue.offer(partition));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5, SyncQueue.AGENTS, SyncQueue.AGENTS + 1})
    void shouldWakeOneAgentForEachRequestUpToTheLimit(int count) {
        SyncQueue queue = queue(64);
        List<SyncAgent> woken = new ArrayList<>();
        queue.wakeUp(number -> woken.add(queue.agents().get(number)));
        SyncRequests requests = new SyncRequests(queue);
        for (int i = 0; i < count; i++) {
            requests.add(partition());
        }
        requests.send();
        for (int i = 0; i < woken.size(); i++) {
            woken.get(i).doWork();
        }
        assertEquals(queue.agents().subList(0, Math.min(count, SyncQueue.AGENTS)), woken);

        List.copyOf(woken).forEach(SyncAgentTest::runUntilIdle);
        assertEquals(count, woken.stream().mapToLong(SyncAgent::replies).sum());
        assertTrue(queue.agents().stream().noneMatch(SyncAgent::isBusy));
    }

    @ParameterizedTest
    @CsvSource({"1, 4", "2, 2", "3, 2", "4, 1", "64, 1"})
    void shouldDivideTheTurnsForCatchUpsAmongTheLanes(int lanes, int turns) {
        SyncQueue queue = queue(64);
        queue.shareDiskAmong(lanes);
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i < turns; i++) {
                assertTrue(queue.offerCatchUp(partition()));
            }
            assertFalse(queue.offerCatchUp(partition()));
            queue.wakeNext();
            runUntilIdle(queue.agents().get(0));
        }
    }

    @Test
    void shouldLeaveAllRequestsToTheFirstAgentIfNoOtherGetsAThread() {
        SyncQueue queue = queue(64);
        queue.wakeUp(number -> number == 0);
        SyncRequests requests = new SyncRequests(queue);
        for (int i = 0; i < 5; i++) {
            requests.add(partition());
        }
        requests.send();
        runUntilIdle(queue.agents().get(0));
        assertEquals(5, queue.agents().get(0).replies());
        assertTrue(queue.agents().stream().noneMatch(SyncAgent::isBusy));
    }
}
