package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;
import static io.tidemark.statemachine.Cluster.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ClientClosedException;
import io.tidemark.statemachine.MachineStatus.State;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A machine that commits to a stand-in for a database. The examples test a real one. */
class PersistentMachineTest extends OneBroker {
    @SuppressWarnings("ArrayRecordComponent")
    private record Commit(long sum, byte[] token) {}

    private final List<Commit> commits = new CopyOnWriteArrayList<>();

    private class Stored extends Counter implements PersistentStateMachine<Long, Long> {
        private final Commit from;

        Stored(Commit from) {
            this.from = from;
        }

        @Override
        public byte[] open() {
            set(from == null ? 0 : from.sum);
            return from == null ? null : from.token;
        }

        @Override
        public void checkpoint(byte[] token) throws IOException {
            commits.add(new Commit(sum(), token));
        }
    }

    private Commit last() {
        return commits.get(commits.size() - 1);
    }

    private Commit runOnce(long command) {
        try (var host = start(new Stored(null))) {
            host.submit(command).join();
        }
        return last();
    }

    @Test
    @Tag("slow")
    void shouldApplyOnlyTheCommandsAfterItsTokenAndRememberRequests() {
        final RequestId id;
        final Commit crashed;
        try (var host = start(new Stored(null))) {
            id = host.newRequestId();
            host.submit(id, 5L).join();
            await("a checkpoint", () -> !commits.isEmpty());
            crashed = last();
            host.submit(1L).join();
        }
        for (Commit commit : List.of(crashed, last())) {
            final Stored restarted = new Stored(commit);
            try (var host = start(restarted)) {
                assertEquals(5, host.submit(id, 5L).join());
                assertEquals(6, host.read(restarted::sum).join());
                assertEquals(State.READY, host.status().state());
            }
            assertEquals(6 - commit.sum, restarted.applied.get());
            assertEquals(0, restarted.restores.get());
        }
    }

    @Test
    @Tag("slow")
    void shouldRestoreBelowTheLogStartAndAgainAfterACrashInTheRestore() {
        final Commit old = runOnce(1);
        try (var other = start(new Counter())) {
            other.submit(2L).join();
            other.snapshot().join();
            other.snapshot().join();
        }
        commits.clear();
        final Stored behind = new Stored(old);
        assertEquals(3, start(behind).read(behind::sum).join());

        final Stored halfRestored = new Stored(new Commit(99, commits.get(0).token));
        assertEquals(3, start(halfRestored).read(halfRestored::sum).join());
        assertEquals(List.of(1, 1), List.of(behind.restores.get(), halfRestored.restores.get()));
    }

    @Test
    void shouldStopWithATokenThatIsCorruptOrOfAnotherLog() {
        final Commit commit = runOnce(1);
        assertStops(new Commit(1, Arrays.copyOf(commit.token, commit.token.length - 1)), "corrupt token");

        client.admin().deleteTopic(COMMANDS);
        await("the deletion", () -> !client.admin().listTopics().contains(COMMANDS));
        assertStops(commit, "belongs to another log");
    }

    private void assertStops(Commit commit, String reason) {
        commits.clear();
        final String message = failure(
                        HostStoppedException.class, start(new Stored(commit)).stopped())
                .getMessage();
        assertTrue(message.contains(reason), message);
        assertEquals(List.of(), commits);
    }

    @Test
    void shouldCommitNeitherAFailedCommandNorAfterAFailedCommit() {
        final var throwing = start(new Stored(null) {
            @Override
            public Long apply(long offset, long timeMs, Long command) {
                super.apply(offset, timeMs, command);
                throw new ClientClosedException("a client of the application");
            }
        });
        failure(HostStoppedException.class, throwing.submit(1L));
        failure(HostStoppedException.class, throwing.stopped());
        assertEquals(List.of(), commits);

        final IOException full = new IOException("no space");
        final AtomicInteger attempts = new AtomicInteger();
        final var host = start(new Stored(null) {
            @Override
            public void checkpoint(byte[] token) throws IOException {
                attempts.incrementAndGet();
                throw full;
            }
        });
        var unused = host.snapshot();
        assertSame(full, failure(HostStoppedException.class, host.stopped()).getCause());
        assertEquals(1, attempts.get());
    }
}
