package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An interrupt of the host's thread affects at most the call that it is in. */
class InterruptedHostTest {
    @TempDir
    Path root;

    @AfterEach
    void clearInterrupt() {
        Thread.interrupted();
    }

    @Test
    void shouldKeepTheFlagThatWasSetBeforeACall() {
        for (ThreadingMode mode : ThreadingMode.values()) {
            BrokerConfig config = SingleBroker.config(root.resolve(mode.name()))
                    .threading(mode)
                    .build();
            Thread.currentThread().interrupt();
            assertThrows(BrokerStartException.class, () -> Broker.start(config));
            assertTrue(Thread.interrupted());

            Broker aborted = Broker.start(config);
            SingleBroker.serve(aborted, mode, () -> SingleBroker.createAndSend(aborted.address()));
            Thread.currentThread().interrupt();
            aborted.abort();
            assertTrue(Thread.interrupted());
            assertEquals(Optional.empty(), aborted.state().cause());

            Broker closed = Broker.start(config);
            assertEquals(1, SingleBroker.serve(closed, mode, () -> SingleBroker.send(closed.address())));
            Thread.currentThread().interrupt();
            closed.close();
            assertTrue(Thread.interrupted());
            checkStoppedCleanly(closed, config);
        }
    }

    @Test
    void shouldServeAndCloseCleanlyUnderRepeatedInterrupts() {
        for (ThreadingMode mode : ThreadingMode.values()) {
            BrokerConfig config = SingleBroker.config(root.resolve(mode.name()))
                    .threading(mode)
                    .build();
            Broker broker = Broker.start(config);
            Thread host = Thread.currentThread();
            AtomicBoolean isDone = new AtomicBoolean();
            Thread interrupter = new Thread(() -> {
                while (!isDone.get()) {
                    host.interrupt();
                    LockSupport.parkNanos(50_000);
                }
            });
            interrupter.start();
            try (broker) {
                assertEquals(0, SingleBroker.serve(broker, mode, () -> SingleBroker.createAndSend(broker.address())));
            } finally {
                isDone.set(true);
                Cluster.await("the interrupts end", () -> !interrupter.isAlive());
            }
            assertTrue(Thread.interrupted());
            checkStoppedCleanly(broker, config);
        }
    }

    @Test
    void shouldReleaseEverythingWhenAWaitingStartIsInterrupted() {
        for (ThreadingMode mode : ThreadingMode.values()) {
            BrokerConfig config = SingleBroker.config(root.resolve(mode.name()))
                    .threading(mode)
                    .build();
            try (LocalStore store = LocalStore.create();
                    Coordination client = store.connect(CoordinationConfig.defaults())) {
                store.faults().disconnect(client);
                Thread host = Thread.currentThread();
                CompletableFuture<Void> interrupt = CompletableFuture.runAsync(() -> {
                    Cluster.await("the lane starts", () -> Leftovers.threads().contains("tidemark-1-sync-0"));
                    host.interrupt();
                });
                String text = assertThrows(BrokerStartException.class, () -> Broker.start(config, client))
                        .toString();
                interrupt.join();
                assertTrue(Thread.interrupted());
                assertTrue(text.contains("the start was interrupted"), text);
                assertEquals(Set.of(), Leftovers.threads());
                assertEquals(Set.of(), Leftovers.files(root));
            }
        }
    }

    private void checkStoppedCleanly(Broker broker, BrokerConfig config) {
        assertEquals(Optional.empty(), broker.state().cause());
        assertTrue(Files.exists(config.dataDirectory().resolve("tidemark.clean-stop")));
        assertEquals(Set.of(), Leftovers.files(root));
    }
}
