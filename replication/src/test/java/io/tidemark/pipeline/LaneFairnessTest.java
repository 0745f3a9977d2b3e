package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.sbe.ConsumeReplyDecoder;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import io.tidemark.wire.sbe.ProduceReplyDecoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How much of other clients' work a small producer waits for, counted in replies. */
@Tag("slow")
class LaneFairnessTest {
    private static final String LARGE = "v".repeat(60_000);

    @TempDir
    Path directory;

    private static LaneClient connect(LaneCluster cluster) {
        LaneClient client = cluster.client();
        client.connect("node1", cluster.node(1).transport().port());
        cluster.run();
        return client;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void shouldReplicateSmallBatchesInTheNextReplyBesideABacklog(int busyCount) {
        try (LaneCluster cluster = new LaneCluster(directory, 2)) {
            cluster.network.replyBytesMax = 100_000;
            PartitionId quiet = cluster.create(0, 1, 1, 2);
            List<PartitionId> busy = IntStream.rangeClosed(1, busyCount)
                    .mapToObj(i -> cluster.create(i, 1, 1, 2))
                    .toList();
            cluster.advanceMs(1200);
            LaneClient client = connect(cluster);
            busy.forEach(pid -> client.produce(pid, 0, AcksCode.ALL, LARGE));
            cluster.run();

            cluster.node(2).transport().frozen = true;
            // This takes the parked fetch, so that the rest has to queue.
            client.produce(quiet, 0, AcksCode.ALL, "first");
            cluster.run();
            for (int i = 0; i < 6; i++) {
                // Two of these batches leave almost no room in a reply.
                busy.forEach(pid -> client.produce(pid, 0, AcksCode.ALL, "v".repeat(49_900)));
                client.produce(quiet, 0, AcksCode.ALL, "small");
            }
            cluster.run();
            List<Long> copiedAtEachFetch = new ArrayList<>();
            cluster.network.intercept(sent -> {
                if (sent.templateId() == FetchRequestDecoder.TEMPLATE_ID) {
                    copiedAtEachFetch.add(cluster.node(2).log(quiet).logEndOffset());
                }
                return sent;
            });
            cluster.node(2).transport().frozen = false;
            cluster.run();

            assertEquals(List.of(1L, 7L), copiedAtEachFetch.subList(0, 2));
            busy.forEach(pid -> assertEquals(7, cluster.node(1).gauge(pid).highWatermark()));
        }
    }

    @Test
    void shouldServeOtherConnectionsBetweenLargeReads() {
        try (LaneCluster cluster = new LaneCluster(directory, 1)) {
            PartitionId pid = cluster.create(0, 1, 1);
            LaneClient consumer = connect(cluster);
            LaneClient producer = connect(cluster);
            for (int i = 0; i < 5; i++) {
                producer.produce(pid, 0, AcksCode.ALL, LARGE);
            }
            cluster.run();
            List<Integer> replies = new ArrayList<>();
            cluster.network.intercept(sent -> {
                if (sent.templateId() == ConsumeReplyDecoder.TEMPLATE_ID
                        || sent.templateId() == ProduceReplyDecoder.TEMPLATE_ID) {
                    replies.add(sent.templateId());
                }
                return sent;
            });

            List<Long> reads = new ArrayList<>(List.of(consumer.consume(pid, 0, 0)));
            producer.produce(pid, 0, AcksCode.ALL, "small");
            for (int i = 0; i < 3; i++) {
                reads.add(consumer.consume(pid, 0, 0));
            }
            cluster.run();

            assertEquals(1, replies.indexOf(ProduceReplyDecoder.TEMPLATE_ID));
            reads.forEach(id -> assertEquals(ErrorCode.NONE, consumer.reply(id).code()));
        }
    }
}
