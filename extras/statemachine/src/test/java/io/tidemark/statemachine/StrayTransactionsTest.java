package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.startOffset;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.statemachine.core.Records;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A transactional producer writes to the topics of a state machine by mistake. */
@Tag("slow")
class StrayTransactionsTest extends OneBroker {
    private long strays;

    private static final class Stored extends Counter implements PersistentStateMachine<Long, Long> {
        private byte @Nullable [] token;

        @Override
        public byte @Nullable [] open() {
            return token;
        }

        @Override
        public void checkpoint(byte[] next) {
            token = next;
        }
    }

    private Producer producer() {
        return client.producer(ProducerConfig.builder()
                .transactionalId("stray")
                .transactionTimeout(Duration.ofMinutes(10))
                .build());
    }

    /** Sends a well-formed command, and returns its offset. */
    private long beginWithCommand(Producer producer) throws IOException {
        producer.beginTransaction();
        final byte[] command = Records.command(2, strays++, 0, 0, Records.NO_TERM, Counter.LONGS.encode(100L));
        return producer.send(COMMANDS, 0, null, command).join().offset();
    }

    @Test
    void shouldApplyNoCommandOfAnOpenAbortedOrCommittedTransaction() throws IOException {
        final var host = start(new Counter());
        host.submit(1L).join();
        try (Producer stray = producer()) {
            beginWithCommand(stray);
            assertEquals(2, host.submit(1L).join());
            host.snapshot().join();
            host.snapshot().join();
            assertEquals(2, sumOfNewHost());
            stray.abortTransaction();
            beginWithCommand(stray);
            stray.commitTransaction();
        }
        assertEquals(3, host.submit(1L).join());
        assertEquals(3, sumOfNewHost());
        host.snapshot().join();
        assertTrue(startOffset(client, COMMANDS) > 0);
        assertEquals(3, sumOfNewHost());
    }

    // No host leads or records its results, so no record follows the marker.
    @Test
    void shouldReadAndRestartBehindATrailingMarker() throws IOException {
        final Stored stored = new Stored();
        final Replicated.Builder quiet = builder().mayLead(false).checkResults(false);
        try (var host = start(stored, quiet);
                Producer stray = producer()) {
            host.submit(1L).join();
            final long marker = beginWithCommand(stray) + 1;
            stray.abortTransaction();
            assertEquals(1, host.readAtLeast(marker, stored::sum).join());
            assertEquals(1, host.read(stored::sum).join());
            assertEquals(marker, host.appliedOffset());
            start(new Counter(), quiet).ready().join();
        }
        assertEquals(2, start(stored, quiet).submit(1L).join());
    }

    @Test
    void shouldRestoreNoSnapshotFromATransaction() {
        final List<ConsumedRecord> copied = new ArrayList<>();
        try (var host = start(new Counter());
                Consumer consumer = client.consumer()) {
            host.submit(1L).join();
            host.snapshot().join();
            consumer.assign(List.of(new TopicPartition(SNAPSHOTS, 0)));
            Cluster.await("a chunk and a trailer", () -> {
                copied.addAll(consumer.poll(Duration.ofMillis(50)));
                return copied.size() == 2;
            });
        }
        client.admin().deleteRecords(SNAPSHOTS, 0, -1);
        try (Producer stray = producer()) {
            stray.beginTransaction();
            copied.forEach(
                    record -> stray.send(SNAPSHOTS, 0, null, record.value()).join());
            stray.abortTransaction();
        }

        final Counter fresh = new Counter();
        final var host = start(fresh);
        assertEquals(1, host.read(fresh::sum).join());
        assertEquals(0, fresh.restores.get());
        host.snapshot().join();
        assertEquals(1, sumOfNewHost());
    }
}
