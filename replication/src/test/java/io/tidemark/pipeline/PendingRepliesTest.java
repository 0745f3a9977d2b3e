package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.pipeline.connection.ForwardedRequests;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.state.Acknowledgement;
import io.tidemark.pipeline.state.PendingReplies;
import io.tidemark.testing.TestSeed;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ring of waiting requests against a sorted list. */
class PendingRepliesTest {
    private static final int STEPS = 20_000;

    private record Waiting(long correlationId, long nextOffset) implements Acknowledgement {
        @Override
        public ErrorCode outcome() {
            return correlationId % 3 == 0 ? ErrorCode.OFFSET_MISMATCH : ErrorCode.NONE;
        }

        @Override
        public long baseOffset() {
            return nextOffset - 1;
        }

        @Override
        public long appendTimeMs() {
            return -1;
        }
    }

    @TempDir
    Path directory;

    // Mostly appended at the end, sometimes a repeated request in the middle, taken from the front or the middle.
    @Test
    void shouldKeepRequestsInTheOrderOfTheirEnds() {
        long seed = TestSeed.get();
        Random random = new Random(seed);
        try (LaneCluster cluster = new LaneCluster(directory, 1)) {
            LaneClient client = cluster.client();
            client.connect("node1", cluster.node(1).transport().port());
            cluster.run();
            // The queue only stores the connection, so that needs no lane.
            InboundConnection source =
                    new InboundConnection(null, client.connection(), 1, new ForwardedRequests.Quota(2, 1));
            PendingReplies pending = new PendingReplies();
            List<Waiting> model = new ArrayList<>();
            long end = 0;
            for (int step = 0; step < STEPS; step++) {
                int dice = random.nextInt(10);
                if (dice < 5) {
                    end += random.nextInt(3);
                    add(pending, model, source, new Waiting(step, end));
                } else if (dice == 5) {
                    add(pending, model, source, new Waiting(step, Math.max(0, end - random.nextInt(5))));
                } else if (dice < 9 && !model.isEmpty()) {
                    model.remove(0);
                    pending.removeFirst();
                } else if (!model.isEmpty()) {
                    int place = random.nextInt(model.size());
                    model.remove(place);
                    pending.remove(place);
                }
                assertSame(pending, model, "seed=" + seed + ", step=" + step);
            }
            assertShrinksOnlyWhenEmpty(source);
        }
    }

    private static void assertShrinksOnlyWhenEmpty(InboundConnection source) {
        PendingReplies pending = new PendingReplies();
        for (int round = 0; round < 2; round++) {
            int grown = 0;
            for (int i = 0; i < 100; i++) {
                grown += pending.add(source, i, 0, 5, new Waiting(i, i));
            }
            while (pending.size() > 0) {
                assertEquals(0, pending.shrinkIfEmpty());
                pending.removeFirst();
            }
            assertEquals(128 - 16, grown);
            assertEquals(grown, pending.shrinkIfEmpty());
        }
    }

    private static void add(PendingReplies pending, List<Waiting> model, InboundConnection source, Waiting waiting) {
        int place = model.size();
        while (place > 0 && model.get(place - 1).nextOffset() > waiting.nextOffset()) {
            place--;
        }
        model.add(place, waiting);
        pending.add(source, waiting.correlationId(), -waiting.correlationId(), 5, waiting);
    }

    private static void assertSame(PendingReplies pending, List<Waiting> model, String where) {
        assertEquals(model.size(), pending.size(), where);
        int step = Math.max(1, model.size() / 8);
        for (int i = 0; i < model.size(); i += step) {
            assertEquals(model.get(i).correlationId(), pending.correlationId(i), where);
            assertEquals(model.get(i).nextOffset(), pending.nextOffset(i), where);
            assertEquals(model.get(i).outcome(), pending.outcome(i), where);
            assertEquals(-model.get(i).correlationId(), pending.receivedNs(i), where);
        }
    }
}
