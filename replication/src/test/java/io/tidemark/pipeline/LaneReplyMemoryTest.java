package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.partition.PartitionId;
import io.tidemark.transport.ReplyMemory;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Requests that wait, and clients that do not read. */
class LaneReplyMemoryTest extends LaneFixture {
    private final ReplyMemory budget = new ReplyMemory(128 * 1024);
    private PartitionId pid;
    private LaneClient greedy;
    private FakeNetwork.FakeConnection served;

    @BeforeEach
    void create() {
        pid = three();
        greedy = connect(1);
        served = servedEnd(greedy);
        served.memory().join(budget, served::close);
        servedEnd(client).memory().join(budget, servedEnd(client)::close);
    }

    private static FakeNetwork.FakeConnection servedEnd(LaneClient of) {
        return ((FakeNetwork.FakeConnection) of.connection()).peer();
    }

    private List<Long> park(int count, int waitMs) {
        List<Long> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ids.add(greedy.consume(pid, 0, waitMs));
        }
        cluster.run();
        return ids;
    }

    @Test
    void shouldStopInTheMiddleOfARead() {
        served.framesUntilFull = 3;
        for (int i = 0; i < 100; i++) {
            greedy.metadata();
        }
        cluster.run();
        assertEquals(1 + 3, greedy.templates.size());
        served.setWritable(true);
        cluster.run();
        assertEquals(1 + 100, greedy.templates.size());
    }

    @Test
    void shouldCompleteParkedReadsAsTheSocketDrains() {
        List<Long> ids = park(20, 60_000);
        long bystander = client.consume(pid, 0, 60_000);
        served.framesUntilFull = 5;
        client.produce(pid, 0, ALL, "a");
        cluster.run();
        assertEquals(ids.subList(0, 5), greedy.order);
        assertEquals(List.of("a"), client.reply(bystander).values());

        served.framesUntilFull = 5;
        served.setWritable(true);
        cluster.run();
        assertEquals(ids.subList(0, 10), greedy.order);
        served.setWritable(true);
        cluster.run();
        assertEquals(ids, greedy.order);
        assertEquals(List.of("a"), greedy.reply(ids.get(19)).values());
        assertEquals(0, budget.usedBytes());
    }

    @Test
    void shouldEndAReadThatExpiredWhileItsSocketWasFull() {
        long expired = park(1, 100).get(0);
        long waiting = park(1, 60_000).get(0);
        served.setWritable(false);
        cluster.advanceMs(200);
        assertFalse(greedy.isReplied(expired));
        served.setWritable(true);
        cluster.advanceMs(10);
        assertEquals(ErrorCode.NONE, greedy.reply(expired).code());
        assertFalse(greedy.isReplied(waiting));
        client.produce(pid, 0, ALL, "a");
        cluster.run();
        assertEquals(List.of("a"), greedy.reply(waiting).values());
    }

    @Test
    void shouldNotReadALogThatWasReleasedWhileTheSocketWasFull() {
        long id = park(1, 60_000).get(0);
        served.setWritable(false);
        client.produce(pid, 0, ALL, "a");
        cluster.run();
        cluster.node(1).proxy().release(pid, () -> {});
        cluster.run();
        cluster.node(1).renew(pid);
        served.setWritable(true);
        cluster.run();
        assertEquals(ErrorCode.NOT_LEADER, greedy.reply(id).code());
    }

    @Test
    void shouldRejectWaitingRequestsOfTheGreedyConnectionOnly() {
        List<Long> ids = park(1000, 60_000);
        assertEquals(ErrorCode.BACK_PRESSURE, greedy.reply(ids.get(999)).code());
        assertFalse(greedy.isReplied(ids.get(700)));
        long rejected = greedy.produce(pid, 0, ALL, "no");
        long read = client.consume(pid, 0, 60_000);
        cluster.run();
        assertEquals(ErrorCode.BACK_PRESSURE, greedy.reply(rejected).code());
        assertEquals(greedy.replies.size(), budget.rejections());

        served.setWritable(false);
        client.produce(pid, 0, ALL, "a");
        cluster.run();
        assertEquals(List.of("a"), client.reply(read).values());
        greedy.connection().close();
        cluster.run();
        assertEquals(0, budget.usedBytes());
    }

    @Test
    void shouldForwardRequestsOnlyAsFastAsTheConductorReplies() {
        List<FakeConductor.Forwarded> forwarded = cluster.node(1).conductor.forwarded;
        for (int i = 0; i < 200; i++) {
            greedy.createTopic("t");
        }
        cluster.run();
        int held = forwarded.size();
        assertTrue(held < 64, "held=" + held);
        client.createTopic("u");
        cluster.run();
        assertEquals(held + 1, forwarded.size());

        cluster.node(1).proxy().reply(served.id(), new byte[0]);
        cluster.run();
        assertTrue(greedy.closed);
        assertFalse(client.closed);
    }
}
