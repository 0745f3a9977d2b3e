package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.NewTopic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SlowApplicationTest extends OneBroker {
    private final Semaphore permits = new Semaphore(0);

    /** Applies one command for each permit. */
    private final Counter gated = new Counter() {
        @Override
        public Long apply(long offset, long timeMs, Long command) {
            permits.acquireUninterruptibly();
            return super.apply(offset, timeMs, command);
        }
    };

    /** A slow disk must not use up the short timeouts. */
    @Override
    Replicated.Builder builder() {
        return super.builder().durability(NewTopic.Durability.REPLICATED);
    }

    @AfterEach
    void openGate() {
        permits.release(1_000_000);
    }

    @Test
    void shouldBlockACallerLongBeforeTheQueueIsFull() throws InterruptedException {
        final var host = start(gated);
        final List<CompletableFuture<Long>> calls = new CopyOnWriteArrayList<>(List.of(host.submit(1L)));
        await("a command in apply", permits::hasQueuedThreads);
        final Thread caller = new Thread(() -> IntStream.range(1, 1000).forEach(i -> calls.add(host.submit(1L))));
        caller.start();

        await("back pressure", () -> calls.size() == 32 && caller.getState() == Thread.State.TIMED_WAITING);
        assertEquals(32, host.status().pendingCommands());
        openGate();
        caller.join();
        assertEquals(1000, calls.get(999).join());
    }

    @Test
    @Tag("slow")
    void shouldNotTimeOutStoredCommandsWhileItApplies() {
        final Duration timeout = Duration.ofSeconds(4);
        final var host = start(gated, builder().timeout(timeout));
        host.ready().join();
        // A query submits without waiting.
        final List<CompletableFuture<Long>> calls = host.read(() ->
                        IntStream.range(0, 5000).mapToObj(i -> host.submit(1L)).toList())
                .join();
        final long startNs = System.nanoTime();

        await("the timeout to pass while the host applies", () -> {
            if (gated.applied.get() < 4999 && permits.hasQueuedThreads()) {
                permits.release();
            }
            return System.nanoTime() - startNs > timeout.plusMillis(200).toNanos();
        });

        openGate();
        assertEquals(5000, calls.get(4999).join());
        assertTrue(calls.stream().noneMatch(CompletableFuture::isCompletedExceptionally));
    }

    @Test
    @Tag("slow")
    void shouldLeadThroughASnapshotThatTakesLongerThanTheLeaderTimeout() {
        final AtomicInteger snapshots = new AtomicInteger();
        final Counter slow = new Counter() {
            @Override
            public Snapshot snapshot() {
                snapshots.incrementAndGet();
                release.join();
                return super.snapshot();
            }
        };
        final var leader = start(slow, builder().snapshotEvery(1).leaderTimeout(Duration.ofSeconds(4)));
        await("a leader", leader::isLeader);
        final var other = start(new Counter(), builder().mayLead(false));
        other.submit(1L).join();
        await("the snapshot", () -> snapshots.get() == 1);
        final long term = other.status().term();
        final long blockedAt = leader.appliedOffset();

        // Two holds a second and a renewal every 800 ms.
        await("more than the timeout", () -> other.appliedOffset() > blockedAt + 16);

        assertTrue(leader.isLeader());
        release.complete(null);
        await("the snapshot's end", () -> other.status().snapshots().lastOffset() >= 0);
        assertEquals(term, other.status().term());
        assertEquals(1, snapshots.get());
    }
}
