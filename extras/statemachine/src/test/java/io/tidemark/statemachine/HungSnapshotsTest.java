package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;
import static io.tidemark.statemachine.Cluster.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.TidemarkException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A snapshot that hangs passes to another host, and one that makes progress does not. */
@Tag("slow")
class HungSnapshotsTest extends OneBroker {
    private Replicated.Builder impatient() {
        return builder().timeout(Duration.ofSeconds(3));
    }

    @Test
    void shouldAnswerARequestWithTheSnapshotOfAnotherHostWhenWritingHangs() {
        final var hung = start(
                new Counter() {
                    @Override
                    public Snapshot snapshot() {
                        final Snapshot view = super.snapshot();
                        return out -> {
                            release.join();
                            view.writeTo(out);
                        };
                    }
                },
                impatient().mayLead(false));
        final var other = start(new Counter());
        other.submit(1L).join();

        final long offset = hung.snapshot().join();

        assertEquals(offset, hung.status().snapshots().lastOffset());
        assertTrue(hung.status().snapshots().lastFailure().contains("hangs"));
        assertTrue(
                failure(TidemarkException.class, hung.snapshot()).getMessage().contains("thread dump"));
        release.complete(null);
        await("the end of the snapshot", () -> hung.status().snapshots().lastFailure() == null);
        assertTrue(hung.snapshot().join() > offset);
        assertEquals(1, sumOfNewHost());
    }

    @Test
    @Tag("long")
    void shouldLetAnotherHostWriteWhenTheLeadersCaptureHangs() {
        final var hung = start(
                new Counter() {
                    @Override
                    public Snapshot snapshot() {
                        release.join();
                        return super.snapshot();
                    }
                },
                impatient().snapshotEvery(1));
        await("a leader", hung::isLeader);
        final var other = start(new Counter());
        other.submit(1L).join();

        await("a snapshot", () -> other.status().snapshots().lastOffset() >= 0);

        assertEquals(1, hung.status().snapshots().failures());
    }

    @Test
    @Tag("long")
    void shouldKeepASnapshotThatWritesLessThanAChunkWithinTheTimeout() {
        final var slow = start(
                new Counter() {
                    @Override
                    public Snapshot snapshot() {
                        final Snapshot view = super.snapshot();
                        return out -> {
                            view.writeTo(out);
                            for (int i = 0; i < 50; i++) {
                                out.write(new CompletableFuture<Integer>()
                                        .completeOnTimeout(i, 200, TimeUnit.MILLISECONDS)
                                        .join());
                            }
                        };
                    }
                },
                impatient());
        final var other = start(new Counter());
        other.submit(1L).join();

        final long offset = slow.snapshot().join();

        await("the announcement", () -> other.status().snapshots().lastOffset() >= 0);
        assertEquals(offset, other.status().snapshots().lastOffset());
        assertEquals(0, slow.status().snapshots().failures());
    }
}
