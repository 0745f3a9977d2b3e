package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.failure;
import static io.tidemark.statemachine.Cluster.startOffset;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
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
    void shouldStoreOnlyASnapshotThatASpareRestores() {
        final List<Long> restored = new CopyOnWriteArrayList<>();
        final Faulty faulty = new Faulty();
        final var host = start(faulty, builder().verifySnapshots(() -> new Spare(restored)));
        host.submit(5L).join();
        host.snapshot().join();
        assertEquals(List.of(5L), restored);

        faulty.fault = view -> out -> out.write(1);
        assertRejected(host, "EOFException");
        faulty.fault = view -> out -> {};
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
