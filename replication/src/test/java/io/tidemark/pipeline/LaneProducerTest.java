package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.partition.PartitionId;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Idempotent producer state across restarts, elections, retention and idle periods. */
class LaneProducerTest extends LaneFixture {
    private static final long HOUR_NS = 3_600_000_000_000L;
    private static final int PRODUCER = 7;

    private LaneClient.Reply send(LaneClient by, PartitionId pid, byte[] batch) {
        long id = by.produce(pid, -1, ALL, 30_000, batch);
        cluster.run();
        return by.reply(id);
    }

    private void assertStored(long offset, LaneClient.Reply reply) {
        assertEquals(ErrorCode.NONE, reply.code());
        assertEquals(offset, reply.first());
    }

    private void restart(PartitionId pid, int broker) {
        cluster.node(broker).stop();
        cluster.node(broker).start();
        cluster.publishBrokers();
        cluster.node(broker).apply(pid, cluster.state(pid));
        cluster.run();
    }

    // CL-05, KAFKA-7692: the leader changes at sequence 2147483647, and then every broker restarts.
    @Test
    void shouldDetectDuplicatesAcrossTheSequenceWrapAfterElectionsAndRestarts() {
        PartitionId pid = cluster.create(0, 1, 1, 2, 3);
        cluster.advanceMs(1000);
        List<byte[]> batches = new ArrayList<>();
        int sequence = Integer.MAX_VALUE - 5;
        // A producer must start at 0; the test then skips ahead.
        assertStored(0, send(client, pid, client.batch(PRODUCER, 0, 0, "first")));
        cluster.nodes.forEach(node -> Objects.requireNonNull(node.handles.get(pid))
                .producers()
                .onBatch(PRODUCER, (short) 0, Integer.MAX_VALUE - 6, 0, 1, 1_000L));
        long[] offsets = new long[5];
        long offset = 1;
        LaneClient by = client;
        for (int i = 0; i < 5; i++) {
            String[] values = new String[i + 1];
            Arrays.fill(values, "v" + i);
            batches.add(client.batch(PRODUCER, 0, sequence, values));
            assertStored(offset, send(by, pid, batches.get(i)));
            offsets[i] = offset;
            offset += values.length;
            sequence = (sequence + values.length) & Integer.MAX_VALUE;
            if (i == 2) {
                cluster.elect(pid, 2, 1, 2, 3);
                by = connect(2);
            }
        }
        for (int leader = 1; leader <= 3; leader++) {
            cluster.advanceMs(1000);
            restart(pid, leader);
            cluster.elect(pid, leader, leader);
            LaneClient next = connect(leader);
            for (int i = 0; i < 5; i++) {
                assertStored(offsets[i], send(next, pid, batches.get(i)));
            }
            assertEquals(offset, cluster.node(leader).log(pid).logEndOffset());
        }
        assertStored(offset, send(connect(3), pid, client.batch(PRODUCER, 0, sequence, "next")));
    }

    // CL-09, KAFKA-5793, redpanda #22670: the new leader never had the producer's deleted records. It reports an
    // unknown producer, not a gap, and accepts a new producer epoch.
    @Test
    void shouldTellAnUnknownProducerFromAGap() {
        PartitionId pid = cluster.create(0, 1, 1, 2);
        cluster.node(2).stop();
        cluster.publishBrokers();
        cluster.node(1).proxy().peerDead(2, 1);
        cluster.run();
        assertStored(0, send(client, pid, client.batch(PRODUCER, 0, 0, "a")));
        assertStored(1, send(client, pid, client.batch(PRODUCER, 0, 1, "b")));
        assertStored(2, send(client, pid, client.batch(-1, -1, -1, "other")));
        cluster.node(1).log(pid).deleteRecordsBefore(2);
        // The broker that deleted the records keeps the producer state.
        assertStored(1, send(client, pid, client.batch(PRODUCER, 0, 1, "b")));
        assertEquals(
                ErrorCode.OUT_OF_ORDER_SEQUENCE,
                send(client, pid, client.batch(PRODUCER, 0, 9, "gap")).code());

        cluster.node(2).start();
        cluster.publishBrokers();
        cluster.node(2).apply(pid, cluster.state(pid));
        cluster.advanceMs(1000);
        assertEquals(2, cluster.node(2).log(pid).logStartOffset());
        cluster.elect(pid, 2, 1, 2);
        LaneClient next = connect(2);

        assertEquals(
                ErrorCode.UNKNOWN_PRODUCER,
                send(next, pid, client.batch(PRODUCER, 0, 2, "c")).code());
        assertStored(3, send(next, pid, client.batch(PRODUCER, 1, 0, "c")));
    }

    // CL-09, KAFKA-9144: two producers, one of which is silent for longer than a day: it is forgotten, and the other
    // not.
    @Test
    void shouldForgetAProducerThatIsIdleForADay() {
        PartitionId pid = cluster.create(0, 1, 1);
        assertStored(0, send(client, pid, client.batch(PRODUCER, 0, 0, "idle")));
        for (int hour = 0; hour < 26; hour++) {
            assertStored(1 + hour, send(client, pid, client.batch(8, 0, hour, "busy")));
            cluster.nowNs += HOUR_NS;
            cluster.run();
        }

        assertEquals(
                ErrorCode.UNKNOWN_PRODUCER,
                send(client, pid, client.batch(PRODUCER, 0, 1, "late")).code());
        assertStored(27, send(client, pid, client.batch(8, 0, 26, "busy")));
        assertStored(28, send(client, pid, client.batch(PRODUCER, 1, 0, "late")));
    }
}
