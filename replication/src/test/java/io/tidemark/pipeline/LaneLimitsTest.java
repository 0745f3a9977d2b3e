package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Limits, at them and one past them. */
class LaneLimitsTest {
    private static final int ALL = AcksCode.ALL;
    private static final int PENDING_PER_CONNECTION = 8;
    private static final int PENDING = 20;
    private static final int PARKED = 12;

    @TempDir
    Path directory;

    private LaneCluster cluster;
    private PartitionId pid;

    @BeforeEach
    void start() {
        LaneLimits limits = new LaneLimits(16, 4, PENDING_PER_CONNECTION, PENDING, PARKED);
        cluster = new LaneCluster(directory, 2, new LaneNode.Settings(limits, FetchConfig.defaults(), false));
        pid = cluster.create(0, 2, 1, 2);
        cluster.advanceMs(1000);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private LaneClient connect() {
        LaneClient made = cluster.client();
        made.connect("node1", cluster.node(1).transport().port());
        cluster.run();
        return made;
    }

    private List<Long> produce(LaneClient client, int count) {
        List<Long> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ids.add(client.produce(pid, 0, ALL, "v" + i));
        }
        cluster.run();
        return ids;
    }

    // Reading pauses exactly at the limit, and all requests succeed later.
    @Test
    void shouldStopReadingAConnectionAtTheLimitOfPendingRequests() {
        LaneClient client = connect();
        cluster.node(2).transport().frozen = true;
        List<Long> ids = produce(client, PENDING_PER_CONNECTION - 1);
        assertEquals(PENDING_PER_CONNECTION - 1, cluster.node(1).log(pid).logEndOffset());
        ids.addAll(produce(client, 1));
        ids.addAll(produce(client, 5));
        assertEquals(PENDING_PER_CONNECTION, cluster.node(1).log(pid).logEndOffset());
        cluster.node(2).transport().frozen = false;
        cluster.run();
        for (long id : ids) {
            assertEquals(ErrorCode.NONE, client.reply(id).code());
        }
        assertEquals(ids, client.order);
    }

    // The limit applies across connections.
    @Test
    void shouldRejectARequestPastTheLanesLimit() {
        cluster.node(2).transport().frozen = true;
        List<LaneClient> clients = List.of(connect(), connect(), connect());
        produce(clients.get(0), PENDING_PER_CONNECTION - 1);
        produce(clients.get(1), PENDING_PER_CONNECTION - 1);
        List<Long> last = produce(clients.get(2), PENDING - 2 * (PENDING_PER_CONNECTION - 1));
        assertEquals(PENDING, cluster.node(1).log(pid).logEndOffset());
        long past = produce(clients.get(2), 1).get(0);
        assertEquals(ErrorCode.BACK_PRESSURE, clients.get(2).reply(past).code());
        assertEquals(PENDING, cluster.node(1).log(pid).logEndOffset());
        assertFalse(clients.get(2).isReplied(last.get(0)));
        assertEquals(1L, cluster.node(1).counters.snapshot().get("requests.refused"));
    }

    @Test
    void shouldRejectAParkedReadPastTheLimit() {
        LaneClient client = connect();
        List<Long> ids = new ArrayList<>();
        for (int i = 0; i <= PARKED; i++) {
            ids.add(client.consume(pid, 0, 10_000));
        }
        cluster.run();
        for (int i = 0; i < PARKED; i++) {
            assertFalse(client.isReplied(ids.get(i)));
        }
        assertEquals(ErrorCode.BACK_PRESSURE, client.reply(ids.get(PARKED)).code());
    }

    @Test
    void shouldServeAProducerOnAConnectionWithMoreParkedReadsThanItMayHaveRequests() {
        LaneClient client = connect();
        for (int i = 0; i < PENDING_PER_CONNECTION + 2; i++) {
            client.consume(pid, 0, 10_000);
        }
        cluster.run();

        assertEquals(ErrorCode.NONE, client.reply(produce(client, 1).get(0)).code());
    }

    @Test
    void shouldStopReadingFromAPeerThatReadsNoReplies() {
        LaneClient client = connect();
        FakeNetwork.FakeConnection served = ((FakeNetwork.FakeConnection) client.connection()).peer();
        served.setWritable(false);
        produce(client, 1);
        assertFalse(served.reading);
        produce(client, 3);
        assertEquals(1, cluster.node(1).log(pid).logEndOffset());
        served.setWritable(true);
        cluster.run();
        assertTrue(served.reading);
        assertEquals(4, cluster.node(1).log(pid).logEndOffset());
    }

    @Test
    void shouldCheckLimits() {
        IllegalArgumentException e =
                assertThrows(IllegalArgumentException.class, () -> new LaneLimits(1000, 1, 1, 1, 1));
        assertTrue(String.valueOf(e.getMessage()).contains("ringSize=1000"));
    }
}
