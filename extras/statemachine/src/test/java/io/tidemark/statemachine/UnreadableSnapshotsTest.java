package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.failure;
import static io.tidemark.statemachine.Cluster.startOffset;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Snapshots with a right checksum, which lack some or all of the state. */
@Tag("slow")
class UnreadableSnapshotsTest extends OneBroker {
    private static final class Faulty extends Counter {
        volatile UnaryOperator<Snapshot> fault = UnaryOperator.identity();

        @Override
        public Snapshot snapshot() {
            return fault.apply(super.snapshot());
        }
    }

    private static final class Spare extends Counter implements AutoCloseable {
        private final List<Long> restored;

        Spare(List<Long> restored) {
            this.restored = restored;
        }

        @Override
        public void close() {
            restored.add(sum());
        }
    }

    private static class Stateless extends Counter {
        @Override
        public Long apply(long offset, long timeMs, Long command) {
            return command;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private void assertRejected(Replicated<Long, Long> host, String advice) {
        final long logStart = startOffset(client, COMMANDS);
        final long failures = host.status().snapshots().failures();
        host.submit(1L).join();
        final String message = failure(IOException.class, host.snapshot()).getMessage();
        assertTrue(message.contains(advice), message);
        assertEquals(failures + 1, host.status().snapshots().failures());
        assertEquals(logStart, startOffset(client, COMMANDS));
    }

    @Test
    void shouldRejectAnEmptySnapshotWhetherOrNotItIsTheFirst() {
        final Faulty faulty = new Faulty();
        final var host = start(faulty);
        for (int round = 1; round <= 2; round++) {
            faulty.fault = view -> out -> view.writeTo(new BufferedOutputStream(out));
            assertRejected(host, "Snapshot.empty()");
            assertEquals(round, sumOfNewHost());
            faulty.fault = UnaryOperator.identity();
            host.snapshot().join();
        }
    }

    @Test
    void shouldAcceptAnEmptySnapshotThatIsDeclaredOrFollowsNoCommand() {
        try (var idle = start(new Stateless())) {
            idle.snapshot().join();
        }
        client.admin().deleteRecords(SNAPSHOTS, 0, -1);
        try (var declaring = start(new Stateless() {
            @Override
            public Snapshot snapshot() {
                return Snapshot.empty();
            }
        })) {
            declaring.submit(1L).join();
            declaring.snapshot().join();
        }

        // Its restore ignores the stream, so a stateless machine with a snapshot need not declare anything.
        final var restored = start(new Stateless());
        restored.submit(1L).join();
        restored.snapshot().join();
        assertTrue(startOffset(client, COMMANDS) > 0);
    }

    @Test
    void shouldTrimTheLogOfANewStatelessMachine() {
        final var host = start(new Stateless());
        for (int round = 1; round <= 2; round++) {
            host.submit(1L).join();
            host.snapshot().join();
        }
        assertTrue(startOffset(client, COMMANDS) > 0);
    }

    @Test
    void shouldRejectAViewWithoutStateOnceTheMachineHasShownSome() {
        final Faulty first = new Faulty();
        try (var host = start(first)) {
            host.submit(1L).join();
            host.snapshot().join();
            first.fault = view -> out -> {};
            assertRejected(host, "Snapshot.empty()");
        }

        final Faulty restored = new Faulty();
        restored.fault = view -> out -> {};
        assertRejected(start(restored), "Snapshot.empty()");
    }

    @Test
    void shouldStoreOnlyASnapshotThatASpareRestores() {
        final List<Long> restored = new CopyOnWriteArrayList<>();
        final Faulty faulty = new Faulty();
        final var host = start(faulty, builder().verifySnapshots(() -> new Spare(restored)));
        host.submit(5L).join();
        host.snapshot().join();
        assertEquals(List.of(5L), restored);

        faulty.fault = view -> out -> out.write(1);
        assertRejected(host, "EOFException");
        assertRejected(host, "spare");

        assertEquals(3, restored.size());
        final Counter fresh = new Counter();
        assertEquals(7, start(fresh).read(fresh::sum).join());
        assertEquals(1, fresh.restores.get());
    }

    @Test
    void shouldNeverRestoreIntoTheRunningMachine() {
        final Counter counter = new Counter();
        final var host = start(counter, builder().verifySnapshots(() -> counter));
        assertTrue(failure(IllegalStateException.class, host.snapshot())
                .getMessage()
                .contains("running machine"));
        assertEquals(0, counter.restores.get());
    }
}
