package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;
import static io.tidemark.statemachine.Cluster.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.statemachine.MachineStatus.State;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Applications that change their logic, with and without an upgrade. */
class ChangedLogicTest extends OneBroker {
    private static final class Doubling extends Counter {
        @Override
        public Long apply(long offset, long timeMs, Long command) {
            return super.apply(offset, timeMs, 2 * command);
        }
    }

    private static final class Versioned extends Counter {
        private int inEffect;

        @Override
        public int logicVersion() {
            return 1;
        }

        @Override
        public void onLogicVersion(int version) {
            inEffect = version;
        }

        @Override
        public Long apply(long offset, long timeMs, Long command) {
            return super.apply(offset, timeMs, inEffect == 1 ? 2 * command : command);
        }
    }

    @Test
    void shouldReportADivergenceOnReplayAndWriteNoSnapshot() {
        try (var first = start(new Counter())) {
            first.submit(5L).join();
        }
        final var changed = start(new Doubling());

        awaitState(changed, State.DIVERGED);
        assertTrue(failure(IllegalStateException.class, changed.snapshot())
                .getMessage()
                .contains("differ"));
        assertEquals(12, changed.submit(1L).join());
        final var right = start(new Counter());
        right.snapshot().join();
        assertEquals(State.READY, right.status().state());
        assertEquals(6, sumOfNewHost());
    }

    @Test
    void shouldLetOnlyOneOfTwoDifferentHostsWriteSnapshots() {
        final var hosts = List.of(start(new Counter()), start(new Doubling()));
        hosts.forEach(host -> host.ready().join());
        hosts.stream().map(host -> host.submit(1L)).toList().forEach(CompletableFuture::join);

        final List<Boolean> written =
                hosts.stream()
                        .map(host -> host.snapshot().handle((offset, failure) -> failure == null))
                        .toList()
                        .stream()
                        .map(CompletableFuture::join)
                        .toList();

        assertNotEquals(written.get(0), written.get(1));
        awaitState(hosts.get(written.indexOf(false)), State.DIVERGED);
        await("the other host to lead", hosts.get(written.indexOf(true))::isLeader);
        assertEquals(written.get(0) ? 2 : 4, sumOfNewHost());
    }

    @Test
    void shouldAdoptTheStateOfAHostThatDoesNotCheck() {
        try (var first = start(new Counter())) {
            first.submit(5L).join();
        }
        try (var unchecked = start(new Doubling(), builder().checkResults(false))) {
            unchecked.snapshot().join();
        }
        final var checked = start(new Doubling());
        assertEquals(12, checked.submit(1L).join());
        checked.snapshot().join();
    }

    @Test
    void shouldChangeTheLogicAtOneOffsetAndStopEarlierCode() {
        final var old = start(new Counter());
        final var upgraded = start(new Versioned());
        assertEquals(1, upgraded.submit(1L).join());
        assertEquals(2, old.submit(1L).join());
        assertThrows(IllegalArgumentException.class, () -> old.upgrade(1));

        upgraded.upgrade(1).join();
        upgraded.upgrade(1).join();

        assertEquals(4, upgraded.submit(1L).join());
        assertTrue(
                failure(HostStoppedException.class, old.stopped()).getMessage().contains("version=1, supported=0"));
        assertEquals(State.STOPPED, old.status().state());
        assertEquals(6, start(new Versioned()).submit(1L).join());

        upgraded.snapshot().join();
        final var restored = start(new Versioned());
        assertEquals(8, restored.submit(1L).join());
        assertEquals(1, restored.status().version());
        assertTrue(failure(HostStoppedException.class, start(new Counter()).ready())
                .getMessage()
                .contains("version=1, supported=0"));
    }
}
