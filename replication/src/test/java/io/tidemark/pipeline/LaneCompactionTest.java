package io.tidemark.pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leader has compacted all but its last record away, and broker 3 has fetched nothing. */
class LaneCompactionTest extends LaneFixture {
    private static final int RECORDS = 8;
    private static final String PADDING = "x".repeat(600);

    private PartitionId pid;

    @BeforeEach
    void compact() {
        LogConfig config = LogConfig.builder()
                .cleanupPolicy(CleanupPolicy.COMPACT)
                .segmentBytes(1024)
                .batchBytesMax(1024)
                .build();
        cluster.nodes.forEach(node -> node.opener = path -> Log.openSingleWriter(path, config));
        pid = three();
        cluster.node(3).stop();
        cluster.publishBrokers();
        cluster.elect(pid, 1, 1, 2);
        cluster.advanceMs(200);
        for (int sequence = 0; sequence < RECORDS; sequence++) {
            assertEquals(ErrorCode.NONE, produce(client, sequence).code());
        }
        assertEquals(RECORDS, cluster.node(1).log(pid).compact());
    }

    @Test
    void shouldReadPastEmptyBatches() {
        for (int offset = 0; offset < RECORDS; offset++) {
            long id = client.consume(pid, offset, 0);
            cluster.run();
            assertEquals(List.of(PADDING + (RECORDS - 1)), client.reply(id).values());
        }
    }

    @Test
    void shouldDetectDuplicatesOnAReplicaThatCopiedTheCompactedLog() {
        startThird();
        assertEquals(1, cluster.node(3).log(pid).read(0, RECORDS).size());
        cluster.elect(pid, 3, 1, 2, 3);
        cluster.advanceMs(1000);
        LaneClient next = connect(3);

        assertEquals(RECORDS - 3, produce(next, RECORDS - 3).first());
        assertEquals(RECORDS, produce(next, RECORDS).first());
    }

    @Test
    void shouldReplaceALogThatEndsInsideABatchOfTheLeader() {
        BatchBuilder both = new BatchBuilder(1024);
        both.append(1_000L, new byte[] {2}, new byte[1]);
        both.append(1_000L, new byte[] {3}, new byte[1]);
        assertEquals(RECORDS, produce(client, both, RECORDS).first());
        cluster.node(3).opener = path -> {
            Log log = Log.openSingleWriter(path, cluster.node(1).log(pid).config());
            log.replica().startEpoch(1);
            while (log.logEndOffset() <= RECORDS) {
                log.append(new byte[] {2}, new byte[1]);
            }
            return log;
        };

        startThird();

        assertEquals(1, cluster.node(3).counters.partitionsFailed().get());
    }

    private void startThird() {
        cluster.node(3).start();
        cluster.publishBrokers();
        cluster.node(3).apply(pid, cluster.state(pid));
        cluster.advanceMs(1000);
    }

    private LaneClient.Reply produce(LaneClient to, int sequence) {
        BatchBuilder builder = new BatchBuilder(1024);
        builder.append(1_000L, new byte[] {1}, (PADDING + sequence).getBytes(UTF_8));
        return produce(to, builder, sequence);
    }

    private LaneClient.Reply produce(LaneClient to, BatchBuilder builder, int sequence) {
        byte[] batch = new byte[builder.build(7, (short) 0, sequence)];
        builder.buffer().getBytes(0, batch);
        long id = to.produce(pid, -1, ALL, 30_000, batch);
        cluster.run();
        return to.reply(id);
    }
}
