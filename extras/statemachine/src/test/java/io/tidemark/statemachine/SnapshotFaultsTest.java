package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;
import static io.tidemark.statemachine.Cluster.failure;
import static io.tidemark.statemachine.Cluster.startOffset;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No trim loses the state, whatever happens to snapshots, and the log stays within the limits. */
class SnapshotFaultsTest extends OneBroker {
    /** Pads its snapshots. */
    private static class Large extends Counter {
        @Override
        public Snapshot snapshot() {
            final Snapshot head = super.snapshot();
            return out -> {
                head.writeTo(out);
                out.write(new byte[200_000]);
            };
        }
    }

    private Replicated<Long, Long> startWithTwoSnapshots() {
        final var host = start(new Counter());
        for (int i = 0; i < 2; i++) {
            host.submit(1L).join();
            host.snapshot().join();
        }
        assertTrue(startOffset(client, COMMANDS) > 0);
        return host;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepASnapshotThatFollowsTheLossOfAllOthers(boolean deletesTopic) {
        try (var host = startWithTwoSnapshots()) {
            if (deletesTopic) {
                client.admin().deleteTopic(SNAPSHOTS);
                await("the deletion", () -> !client.admin().listTopics().contains(SNAPSHOTS));
            } else {
                client.admin().deleteRecords(SNAPSHOTS, 0, -1);
            }
            final long logStart = startOffset(client, COMMANDS);
            host.snapshot().join();
            assertEquals(logStart, startOffset(client, COMMANDS));
        }
        assertEquals(2, sumOfNewHost());
    }

    @Test
    void shouldWriteNoSnapshotToATopicWithRetention() {
        final var host = startWithTwoSnapshots();
        client.admin().alterTopic(SNAPSHOTS, Map.of("cleanup.policy", "delete"));
        await(
                "the change",
                () -> client.admin().describeTopic(SNAPSHOTS).settings().containsValue("delete"));

        assertTrue(failure(IllegalStateException.class, host.snapshot())
                .getMessage()
                .contains("policy=delete"));
    }

    @Test
    @Tag("slow")
    void shouldWriteASnapshotForAHostThatFindsNone() {
        final var running = startWithTwoSnapshots();
        final long lost = running.appliedOffset();
        client.admin().deleteRecords(SNAPSHOTS, 0, -1);

        assertEquals(2, sumOfNewHost());

        await("the announcement", () -> running.status().snapshots().lastOffset() > lost);
    }

    @Test
    void shouldRestoreThePreviousSnapshotIfRestoreFails() {
        final AtomicBoolean isBroken = new AtomicBoolean();
        try (var host = start(new Counter() {
            @Override
            public Snapshot snapshot() {
                return isBroken.get() ? out -> out.write(1) : super.snapshot();
            }
        })) {
            host.submit(1L).join();
            host.snapshot().join();
            host.submit(2L).join();
            isBroken.set(true);
            host.snapshot().join();
        }
        final Counter fresh = new Counter();
        final var host = start(fresh);
        assertEquals(3, host.read(fresh::sum).join());
        assertEquals(2, fresh.restores.get());
        assertEquals(1, host.status().snapshots().failures());
        assertTrue(host.status().snapshots().lastFailure().contains("EOFException"));
    }

    @Test
    @Tag("slow")
    void shouldLetAnotherHostWriteWhenTheLeadersSnapshotsFail() {
        final var leader = start(
                new Counter() {
                    @Override
                    public Snapshot snapshot() {
                        return out -> {
                            throw new IOException("no space");
                        };
                    }
                },
                builder().snapshotEvery(1));
        await("a leader", leader::isLeader);
        start(new Counter(), builder().snapshotEvery(1).mayLead(false));
        leader.submit(1L).join();

        await("a snapshot", () -> leader.status().snapshots().lastOffset() >= 0);

        assertTrue(leader.status().snapshots().lastFailure().contains("no space"));
        assertNotNull(leader.status().snapshots().lastTime());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void shouldFitChunksToTheLargestBatch(boolean isOfBroker) {
        if (isOfBroker) {
            startBroker(config -> config.batchBytesMax(4096));
        } else {
            assertEquals(0, sumOfNewHost());
            client.admin().alterTopic(SNAPSHOTS, Map.of("max.message.bytes", "1000"));
        }
        try (var host = start(new Large())) {
            host.submit(7L).join();
            host.snapshot().join();
            host.snapshot().join();
        }
        assertEquals(7, sumOfNewHost());
    }

    @Test
    @Tag("slow")
    void shouldHoldCommandsBackBeforeTheSizeLimitAndContinueAfterASnapshot() {
        startBroker(config -> config.dataBytesMax(4 << 20));
        final Counter counter = new Large() {
            @Override
            public Snapshot snapshot() {
                final Snapshot view = super.snapshot();
                return out -> {
                    release.join();
                    view.writeTo(out);
                };
            }
        };
        final Codec<Long> padded = Codec.of(
                value -> ByteBuffer.allocate(100_000).putLong(value).array(),
                bytes -> ByteBuffer.wrap(bytes).getLong());
        try (var host = builder().start(counter, padded, Counter.LONGS)) {
            final var sum = CompletableFuture.supplyAsync(() -> IntStream.range(0, 45)
                    .mapToLong(i -> host.submit(1L).join())
                    .max()
                    .orElseThrow());
            await("a full log", () -> host.status().reason().contains("data.bytes.max"));
            assertFalse(sum.isDone());
            release.complete(null);
            assertEquals(45, sum.join());
        }
    }

    @Test
    void shouldRejectImpossibleLimitsAtTheStart() {
        assertEquals(0, sumOfNewHost());
        startBroker(config -> config.dataBytesMax(1 << 20));
        assertStopsFor("data.bytes.max=1048576");
        client.admin().alterTopic(SNAPSHOTS, Map.of("max.message.bytes", "100"));
        await(
                "the change",
                () -> client.admin().describeTopic(SNAPSHOTS).settings().containsKey("max.message.bytes"));
        assertStopsFor("max.message.bytes=100");
    }

    private void assertStopsFor(String setting) {
        final String message = failure(
                        HostStoppedException.class, start(new Counter()).ready())
                .getMessage();
        assertTrue(message.contains(setting), message);
    }
}
