package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.partition.PartitionId;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A lane keeps serving while a slow disk works through many logs. */
class LaneSlowDiskTest extends LaneFixture {
    private static final int PARTITIONS = 5;

    private List<PartitionId> partitions;
    private LaneNode follower;

    /** Broker 2 has a diverged tail in every partition, and its sync agent does not run. */
    @BeforeEach
    void diverge() {
        partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(number -> cluster.create(number, 1, 1, 2))
                .toList();
        cluster.advanceMs(1000);
        follower = cluster.node(2);
        LaneClient stray = connect(2);
        for (PartitionId pid : partitions) {
            client.produce(pid, -1, ALL, "common");
            cluster.run();
            cluster.states.put(pid, cluster.electing(pid, 2, 2));
            follower.apply(pid, cluster.state(pid));
            cluster.run();
            stray.produce(pid, -1, LEADER, "tail");
            cluster.run();
        }
        follower.syncs = false;
        for (PartitionId pid : partitions) {
            cluster.states.put(
                    pid, cluster.state(pid).withUncleanLeader(cluster.node(1).self()));
            cluster.node(1).apply(pid, cluster.state(pid));
            follower.apply(pid, cluster.state(pid));
        }

        cluster.advanceMs(1000);
    }

    private long truncations() {
        return follower.counters.snapshot().get("log.truncations");
    }

    @Test
    void shouldServeOtherPartitionsWhileTruncationsWaitForTheDisk() {
        PartitionId other = cluster.create(PARTITIONS, 2, 1, 2);
        cluster.advanceMs(1000);
        long id = client.produce(other, -1, ALL, "served");
        partitions.forEach(pid -> client.produce(pid, -1, LEADER, "next"));
        cluster.run();
        assertEquals(ErrorCode.NONE, client.reply(id).code());
        assertEquals(0, truncations());

        follower.syncs = true;
        cluster.advanceMs(1000);
        assertEquals(PARTITIONS, truncations());
        for (PartitionId pid : partitions) {
            assertArrayEquals(
                    LaneCluster.bytesOf(cluster.node(1).log(pid), 2), LaneCluster.bytesOf(follower.log(pid), 2));
        }
    }

    @Test
    void shouldEndATruncationBeforeItLeads() {
        // The lane sees the elections before the result of the one truncation that has run.
        partitions.forEach(pid -> {
            cluster.states.put(pid, cluster.state(pid).withUncleanLeader(follower.self()));
            follower.apply(pid, cluster.state(pid));
        });
        assertEquals(1, follower.runSyncs(0));
        LaneClient producer = connect(2);
        partitions.forEach(pid -> producer.produce(pid, -1, ALL, "led"));
        cluster.run();
        follower.syncs = true;
        cluster.advanceMs(1000);

        assertEquals(1, truncations());
        assertEquals(
                List.of(2L, 3L, 3L, 3L, 3L),
                partitions.stream()
                        .map(pid -> follower.gauge(pid).highWatermark())
                        .sorted()
                        .toList());
    }
}
