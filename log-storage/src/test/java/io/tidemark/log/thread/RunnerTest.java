package io.tidemark.log.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Phaser;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RunnerTest {
    private final Runner runner = new Runner("test");
    private final List<Object> seen = new CopyOnWriteArrayList<>();

    @Test
    void shouldRecordTheErrorAndRepeatTheCleanupWhileMemoryIsShort() throws Exception {
        InjectedError injected = new InjectedError();
        Runner probed = injected.call(() -> new Runner("probed"));
        Error error = new OutOfMemoryError();
        injected.arm("probed", 3, error, 5);
        Thread thread = probed.newThread(
                () -> {
                    for (int i = 0; i < 5; i++) {
                        probed.step();
                        seen.add(i);
                    }
                },
                () -> seen.add("cleanup"));

        thread.start();
        Runner.join(thread);

        assertEquals(List.of(0, 1, "cleanup"), seen);
        assertSame(error, probed.failure());
        assertFalse(probed.isAlive());
    }

    @Test
    void shouldGiveUpACleanupThatFailsForAnotherReason() {
        Error error = new LinkageError();

        assertFalse(runner.cleanUp(() -> {
            seen.add("attempt");
            throw error;
        }));

        assertEquals(3, seen.size());
        assertSame(error, runner.failure());
    }

    @Test
    void shouldSwallowOnlyALackOfMemoryInAnAttempt() {
        assertFalse(runner.attempt(() -> {
            throw new IllegalArgumentException("Self-suppression not permitted", new OutOfMemoryError());
        }));
        assertThrows(
                StackOverflowError.class,
                () -> runner.attempt(() -> {
                    throw new StackOverflowError();
                }));
        assertTrue(runner.attempt(() -> {}));
        assertNull(runner.failure());
    }

    @Test
    void shouldRunAcceptedTasksInOrderAfterAnError() {
        Error error = new OutOfMemoryError();
        Workers workers = new Workers(runner, 1, Duration.ZERO, seen::add);

        workers.execute(() -> seen.add(1));
        workers.execute(() -> {
            throw error;
        });
        workers.execute(() -> seen.add(2));
        workers.shutDown();
        Runner.join(workers.thread(0));

        assertEquals(List.of(1, error, 2), seen);
        assertThrows(RejectedExecutionException.class, () -> workers.execute(() -> {}));
    }

    @Test
    void shouldRejectATaskWithoutAThreadAndStartOneAfterIdling() throws Exception {
        AtomicBoolean isShort = new AtomicBoolean(true);
        Runner scarce = new Runner("scarce", (group, task, name) -> {
            if (isShort.getAndSet(false)) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return new Thread(group, task, name);
        });
        Workers workers = new Workers(scarce, 1, Duration.ofMillis(1), seen::add);

        assertThrows(OutOfMemoryError.class, () -> workers.execute(() -> seen.add(1)));
        workers.execute(() -> seen.add(2));
        Runner.join(workers.thread(0));
        workers.execute(() -> seen.add(3));
        Runner.join(workers.thread(0));

        assertEquals(List.of(2, 3), seen);
    }

    @Test
    void shouldRunTasksInParallelUpToTheLimit() throws Exception {
        AtomicInteger created = new AtomicInteger();
        Runner counting = new Runner("counting", (group, task, name) -> {
            created.incrementAndGet();
            return new Thread(group, task, name);
        });
        Workers workers = new Workers(counting, 3, Duration.ZERO, seen::add);
        Phaser together = new Phaser(3);
        CountDownLatch done = new CountDownLatch(9);

        for (int i = 0; i < 9; i++) {
            workers.execute(() -> {
                together.arriveAndAwaitAdvance();
                done.countDown();
            });
        }
        done.await();
        workers.shutDown();

        assertEquals(3, created.get());
    }
}
