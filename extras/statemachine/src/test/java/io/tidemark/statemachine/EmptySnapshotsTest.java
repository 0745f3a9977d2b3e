package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;
import static io.tidemark.statemachine.Cluster.startOffset;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Snapshots without bytes, which come from an empty state or from a forgotten flush. */
@Tag("slow")
class EmptySnapshotsTest extends OneBroker {
    /** Writes nothing while its sum is 0, so its restore cannot notice missing bytes. */
    private static class Sparse extends Counter {
        @Override
        public Snapshot snapshot() {
            return sum() == 0 ? out -> {} : super.snapshot();
        }

        @Override
        public void restore(InputStream in) throws IOException {
            set(0);
            if (in.available() > 0) {
                super.restore(in);
            }
        }
    }

    private static final class Unflushed extends Sparse {
        @Override
        public Snapshot snapshot() {
            final Snapshot view = super.snapshot();
            return out -> view.writeTo(new BufferedOutputStream(out));
        }
    }

    private static final class Declaring extends Sparse {
        @Override
        public Snapshot snapshot() {
            return Snapshot.empty();
        }
    }

    private static final class Stateless extends Sparse {
        @Override
        public Long apply(long offset, long timeMs, Long command) {
            return command;
        }

        @Override
        public void restore(InputStream in) {}
    }

    /** Each snapshot of a new host would wait for the votes of the closed ones. */
    @Override
    Replicated.Builder builder() {
        return super.builder().checkResults(false);
    }

    private static long snapshotAfter(Replicated<Long, Long> host, long command) {
        host.submit(command).join();
        final long offset = host.snapshot().join();
        await("the snapshot is announced", () -> host.status().snapshots().lastOffset() == offset);
        return offset;
    }

    private long sumOf(Supplier<Counter> machine, Replicated.Builder builder) {
        final Counter fresh = machine.get();
        try (var host = start(fresh, builder)) {
            host.ready().join();
            return host.read(fresh::sum).join();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void shouldGiveTheWholeStateToAProgramThatNoLongerForgetsToFlush(int earlierSnapshots) {
        long kept = 0;
        try (var correct = start(new Sparse())) {
            correct.ready().join();
            for (int i = 0; i < earlierSnapshots; i++) {
                kept = snapshotAfter(correct, 1);
            }
        }
        final long logStart = startOffset(client, COMMANDS);
        final long snapshotsStart = startOffset(client, SNAPSHOTS);
        for (int restart = 0; restart < 2; restart++) {
            try (var faulty = start(new Unflushed(), builder().verifySnapshots(Unflushed::new))) {
                snapshotAfter(faulty, 10);
                snapshotAfter(faulty, 10);
            }
        }
        assertEquals(logStart, startOffset(client, COMMANDS));
        assertEquals(snapshotsStart, startOffset(client, SNAPSHOTS));

        final var corrected = start(new Sparse());
        assertEquals(earlierSnapshots + 40, corrected.submit(0L).join());
        final long first = snapshotAfter(corrected, 0);
        assertEquals(kept, startOffset(client, COMMANDS));
        snapshotAfter(corrected, 0);
        assertEquals(first, startOffset(client, COMMANDS));
        assertEquals(earlierSnapshots + 40, sumOf(Sparse::new, builder()));
    }

    @Test
    void shouldTrimAtTheNextSnapshotWithBytesAndWarnRarely() {
        final Logger logger = (Logger) LoggerFactory.getLogger(SnapshotWriter.class);
        final ListAppender<ILoggingEvent> warnings = new ListAppender<>();
        warnings.start();
        logger.addAppender(warnings);
        logger.setLevel(Level.WARN);
        try {
            final var host = start(new Sparse());
            long kept = snapshotAfter(host, 1);
            for (int round = 0; round < 3; round++) {
                final long logStart = startOffset(client, COMMANDS);
                snapshotAfter(host, -1);
                snapshotAfter(host, 0);
                assertEquals(logStart, startOffset(client, COMMANDS));
                assertEquals(0, sumOf(Sparse::new, builder()));

                final long next = snapshotAfter(host, 1);
                assertEquals(kept, startOffset(client, COMMANDS));
                kept = next;
            }
            assertEquals(0, host.status().snapshots().failures());
        } finally {
            logger.setLevel(null);
            logger.detachAppender(warnings);
        }
        assertEquals(3, warnings.list.size(), "the first, second and fourth of six");
        assertTrue(warnings.list.get(0).getFormattedMessage().contains("Snapshot.empty()"));
    }

    /** Releases 0.4 and 0.5 stored every snapshot without bytes as a declared one is stored. */
    @Test
    void shouldTrimForADeclaredEmptyStateAndRestoreIt() {
        try (var declaring = start(new Declaring())) {
            final long first = snapshotAfter(declaring, 0);
            snapshotAfter(declaring, 0);
            assertEquals(first, startOffset(client, COMMANDS));
            declaring.submit(3L).join();
        }
        assertEquals(3, sumOf(Sparse::new, builder()));
    }

    @Test
    void shouldTrimOnceARestoreHasIgnoredItsStream() {
        final long verified;
        try (var host = start(new Stateless(), builder().verifySnapshots(Stateless::new))) {
            final long first = snapshotAfter(host, 1);
            verified = snapshotAfter(host, 1);
            assertEquals(first, startOffset(client, COMMANDS));
        }
        snapshotAfter(start(new Stateless()), 1);
        assertEquals(verified, startOffset(client, COMMANDS));
    }

    @Test
    void shouldRestoreADoubtfulSnapshotIfNothingElseHasTheState() {
        try (var host = start(new Sparse())) {
            snapshotAfter(host, 1);
            snapshotAfter(host, 1);
            client.admin().deleteRecords(SNAPSHOTS, 0, -1);
            snapshotAfter(host, -2);
            host.submit(5L).join();
        }
        assertEquals(5, sumOf(Sparse::new, builder().timeout(Duration.ofSeconds(2))));
    }

    @Test
    @Tag("long")
    void shouldPreferTheStateOfARunningHostToADoubtfulSnapshot() {
        final var host = start(new Sparse() {
            private int snapshots;

            @Override
            public Snapshot snapshot() {
                return ++snapshots == 3 ? out -> {} : super.snapshot();
            }
        });
        snapshotAfter(host, 1);
        snapshotAfter(host, 1);
        client.admin().deleteRecords(SNAPSHOTS, 0, -1);
        snapshotAfter(host, 1);

        assertEquals(3, sumOf(Sparse::new, builder()));
    }
}
