package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.log.Log;
import io.tidemark.log.memory.Buffers;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LaneDistanceTest {
    private static final int USUAL_BYTES = 4096;
    private static final int RECORDS = 300;

    private final List<Integer> requested = new ArrayList<>();

    @ParameterizedTest
    @CsvSource({"50000, 1", "10000000, 8"})
    void shouldRequestMoreOnlyFromADistantLeaderWithABacklog(long roundTripNs, int factor, @TempDir Path directory) {
        try (LaneCluster cluster = new LaneCluster(directory, 2, smallFetches())) {
            PartitionId pid = cluster.create(0, 1, 1, 2);
            LaneClient client = cluster.client();
            client.connect("node1", cluster.node(1).transport().port());
            cluster.network.intercept(sent -> {
                if (sent.templateId() == FetchRequestDecoder.TEMPLATE_ID) {
                    cluster.nowNs += roundTripNs;
                    requested.add(new MessageReader()
                            .fetchRequest(Buffers.wrap(sent.header()), 0, sent.header().length)
                            .maxBytes());
                }
                return sent;
            });
            // The measurements from before the delay expire.
            cluster.advanceMs(3000);
            cluster.node(2).transport().frozen = true;
            for (int i = 0; i < RECORDS; i++) {
                client.produce(pid, 0, AcksCode.ALL, "v".repeat(500));
            }
            cluster.run();
            assertEquals(0, cluster.node(1).gauge(pid).highWatermark());

            cluster.node(2).transport().frozen = false;
            cluster.run();

            assertEquals(factor * USUAL_BYTES, Collections.max(requested));
            assertEquals(RECORDS, cluster.node(1).gauge(pid).highWatermark());
            Log copy = cluster.node(2).log(pid);
            assertArrayEquals(
                    LaneCluster.bytesOf(cluster.node(1).log(pid), RECORDS), LaneCluster.bytesOf(copy, RECORDS));
            cluster.advanceMs(6000);
            assertEquals(USUAL_BYTES, requested.get(requested.size() - 1));
        }
    }

    private static LaneNode.Settings smallFetches() {
        FetchConfig usual = FetchConfig.defaults();
        FetchConfig small = new FetchConfig(
                usual.maxWaitMs(),
                USUAL_BYTES,
                usual.connectTimeoutNs(),
                usual.replyTimeoutNs(),
                usual.backOffMinNs(),
                usual.backOffMaxNs(),
                usual.partitionBackOffNs());
        return new LaneNode.Settings(LaneLimits.defaults(), small, false);
    }
}
