package io.tidemark.coordination.local;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.ContractCase;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.LeaderElection;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The durable store under second opens, interrupts and errors on its threads. */
final class LocalHostSafetyTest {
    @TempDir
    Path root;

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "reads /proc/locks")
    void shouldKeepTheLockAfterRejectedOpens() throws IOException {
        Path data = root.resolve("data");
        LocalStore store = LocalStore.open(data);
        try (store) {
            Path symlink = Files.createSymbolicLink(root.resolve("symlink"), data);
            for (Path alias :
                    List.of(data, symlink, Path.of("").toAbsolutePath().relativize(data))) {
                assertThrows(CoordinationException.class, () -> LocalStore.open(alias));
            }
            Object inode = Files.getAttribute(data.resolve("coordination.lock"), "unix:ino");
            assertTrue(Files.readString(Path.of("/proc/locks")).contains(":" + inode + " "));
        }
    }

    @Test
    void shouldOpenWriteAndCloseOnInterruptedThreads() {
        // Also interrupts the journal thread, which completes the calls.
        CoordinationConfig config = CoordinationConfig.builder()
                .callbackExecutor(task -> {
                    task.run();
                    Thread.currentThread().interrupt();
                })
                .build();
        for (int i = 0; i < 3; i++) {
            Thread.currentThread().interrupt();
            Coordination client = Coordinations.open("local:" + root.resolve("data"), config);
            assertTrue(Thread.interrupted());
            assertEquals(
                    i,
                    Await.value(client.list(Key.ROOT, ReadMode.LINEARIZABLE))
                            .entries()
                            .size());
            ContractCase.createKey(client, "/key" + i, "value");
            Thread.currentThread().interrupt();
            client.close();
            assertTrue(Thread.interrupted());
        }
    }

    @Test
    void shouldFailCallsAfterAnErrorOnTheJournalThread() {
        Error error = new StackOverflowError("injected");
        try (LocalStore store = LocalStore.open(root)) {
            Coordination client = store.connect(CoordinationConfig.defaults());
            store.locked(after -> after.add(() -> {
                throw error;
            }));
            assertSame(
                    error,
                    Await.failure(ConnectionLostException.class, client.list(Key.ROOT, ReadMode.LINEARIZABLE))
                            .getCause());
        }
        assertDoesNotThrow(() -> LocalStore.open(root).close());
    }

    @Test
    void shouldResumeAfterAReplyRanOutOfMemory() {
        CountDownLatch attempts = new CountDownLatch(2);
        try (LocalStore store = LocalStore.open(root)) {
            Coordination client = store.connect(CoordinationConfig.defaults());
            ContractCase.createKey(client, "/before", "value");
            store.locked(after -> after.add(() -> {
                attempts.countDown();
                if (attempts.getCount() == 1) {
                    throw new OutOfMemoryError("injected");
                }
            }));

            Await.until(() -> "the recovery", () -> attempts.getCount() == 0 && store.failure() == null);
            ContractCase.createKey(client, "/after", "value");
            assertEquals(
                    2,
                    Await.value(client.list(Key.ROOT, ReadMode.LINEARIZABLE))
                            .entries()
                            .size());
        }
    }

    @Test
    void shouldKeepTheTimerRunningAfterAnErrorAndAnInterrupt() {
        CountDownLatch ticks = new CountDownLatch(3);
        Runnable tick = () -> {
            ticks.countDown();
            if (ticks.getCount() == 2) {
                Thread.currentThread().interrupt();
                throw new OutOfMemoryError("injected");
            }
        };
        try (StoreTimer timer = new StoreTimer("timer", tick, () -> 1_000_000)) {
            timer.wake();
            Await.until(() -> "three ticks", () -> ticks.getCount() == 0);
        }
    }

    @Test
    void shouldFailACampaignWhoseRetryIsRejected() {
        assertCampaignFailsWith(new RejectedExecutionException("injected"));
    }

    @Test
    void shouldFailACampaignAlthoughLoggingItsErrorRunsOutOfMemory() {
        AtomicBoolean isHeapFull = new AtomicBoolean(true);

        assertCampaignFailsWith(new RejectedExecutionException() {
            private static final long serialVersionUID = 1;

            @Override
            public StackTraceElement[] getStackTrace() {
                if (isHeapFull.getAndSet(false)) {
                    throw new OutOfMemoryError("injected");
                }
                return super.getStackTrace();
            }
        });

        assertFalse(isHeapFull.get(), "nothing was logged");
    }

    private static void assertCampaignFailsWith(RejectedExecutionException ofRetry) {
        // The replies arrive after the campaign has started, so that no caller sees what their callbacks throw.
        Queue<Runnable> callbacks = new ArrayDeque<>();
        CoordinationConfig config =
                CoordinationConfig.builder().callbackExecutor(callbacks::add).build();
        try (LocalStore store = LocalStore.create(new VirtualClock())) {
            LocalCoordination client = (LocalCoordination) store.connect(config);
            Session session = Await.value(client.openSession(Duration.ofHours(1)));
            store.locked(after -> client.cut(ClientLink.Mode.DOWN, after));
            LeaderElection election = LeaderElection.byName(client, Key.of("/leader"), Key.of("/term"))
                    .with(
                            task -> {
                                throw ofRetry;
                            },
                            UUID::randomUUID);
            CompletionStage<?> campaign = election.campaign(session, new byte[1]);
            while (!callbacks.isEmpty()) {
                callbacks.remove().run();
            }
            Await.failure(RejectedExecutionException.class, campaign);
        }
    }
}
