package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.Message;
import io.tidemark.log.thread.Runner;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of running handlers at a close, a rebalance and the end of the client. */
class ListenerStopTest extends ListenerCase {
    private final CountDownLatch entered = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);

    /** Blocks for the value "slow". */
    private void block(Message<String> message) throws InterruptedException {
        if (message.value().equals("slow")) {
            entered.countDown();
            released.await();
        }
        handle(message);
    }

    private static void awaitState(Listener listener, ListenerStatus.State state) {
        await("the state " + state, () -> listener.status().state() == state);
    }

    @ParameterizedTest
    @ValueSource(strings = {"listener", "client"})
    @Tag("slow")
    void shouldFinishTheRunningHandlerAndCommitAtAClose(String closed) throws InterruptedException {
        send(0, "a", "slow", "b");
        Client own = broker.client();
        Listener listener = own.listen(IN, "g").start(this::block);
        entered.await();
        awaitCommitted(0, 1);
        CompletableFuture<Void> close =
                CompletableFuture.runAsync(closed.equals("client") ? () -> own.close(DEADLINE) : listener::close);
        awaitState(listener, ListenerStatus.State.JOINING);
        assertFalse(close.isDone());
        released.countDown();
        close.join();

        assertEquals(handled.size(), committed(0));
        assertEquals(List.of("a", "slow"), handled.subList(0, 2));
        assertEquals(List.of(), client.admin().describeConsumerGroup("g").members());
    }

    @Test
    void shouldInterruptAHandlerAtTheTimeoutAndDeliverItsRecordAgain() throws InterruptedException {
        send(0, "a", "slow");
        Listener listener = listen().attempts(1, Duration.ZERO)
                .deadLetters("dead")
                .stopTimeout(Duration.ofMillis(10))
                .start(this::block);
        entered.await();
        listener.close();
        assertEquals(1, committed(0));

        listen().start(this::handle);
        awaitHandled("a", "slow");
        assertFalse(client.admin().listTopics().contains("dead"));
        await(
                "no worker of the first listener",
                () -> Thread.getAllStackTraces().keySet().stream()
                                .filter(thread -> thread.getName().startsWith("tidemark-listener-g"))
                                .count()
                        == 2);
    }

    @Test
    void shouldCloseFromItsOwnHandler() {
        CompletableFuture<Listener> self = new CompletableFuture<>();
        send(0, "a", "b");
        self.complete(listen().stopTimeout(Duration.ofHours(1)).start(message -> {
            self.join().close();
            handle(message);
        }));

        awaitState(self.join(), ListenerStatus.State.CLOSED);
        assertEquals(handled.size(), committed(0));
    }

    @Test
    @Tag("slow")
    void shouldStayAMemberAndServeOtherPartitionsWhileAHandlerIsSlow() throws InterruptedException {
        send(0, "slow");
        listen().workers(2).start(this::block);
        entered.await();
        int generation = client.admin().describeConsumerGroup("g").generation();
        send(1, "other");
        awaitCommitted(1, 1);
        released.countDown();

        awaitHandled("other", "slow");
        assertEquals(generation, client.admin().describeConsumerGroup("g").generation());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void shouldRepeatNothingAfterARebalance(boolean isTransactional) throws InterruptedException {
        Supplier<Listener> start = () -> (isTransactional ? listen().transactional() : listen()).start(this::block);
        send(0, "slow", "a");
        Listener first = start.get();
        entered.await();
        send(1, "b");
        Listener second = start.get();
        awaitState(first, ListenerStatus.State.JOINING);
        released.countDown();

        awaitCommitted(0, 2);
        awaitCommitted(1, 1);
        await("a partition each", () -> second.status().partitions().size() == 1);
        assertEquals(List.of("a", "b", "slow"), handled.stream().sorted().toList());
        assertEquals(0, new Series(client::metrics).value("listener.failures"));
    }

    @Test
    @Tag("slow")
    void shouldTakePartInARebalanceWhileItsMemoryIsFull() throws InterruptedException {
        int limit = 256 * 1024;
        Client small = broker.client(ClientConfig.builder().prefetchBytes(limit).build());
        send(0, "slow");
        Listener listener = small.listen(IN, "g").start(this::block);
        entered.await();
        for (int i = 0; i < 20; i++) {
            send(i % 2, "x".repeat(50_000));
        }
        await("a full listener", () -> new Series(small::metrics).value("listener.buffer.used.bytes") >= limit);
        client.admin().addPartitionsAllowingReordering("in", 3, List.of());
        awaitState(listener, ListenerStatus.State.JOINING);
        released.countDown();

        awaitCommitted(0, 11);
        awaitCommitted(1, 10);
        assertEquals(21, handled.size());
    }

    @Test
    @Tag("slow")
    void shouldNotOverlapAHandlerThatIgnoresItsInterrupt() {
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        AtomicInteger calls = new AtomicInteger();
        send(0, "a");
        Listener listener = listen().workers(2)
                .consumer(config -> config.maxPollInterval(Duration.ofMillis(50)))
                .start(message -> {
                    if (message.value().equals("a") && calls.incrementAndGet() == 1) {
                        release.join();
                    }
                    handle(message);
                });
        await("the handler", () -> calls.get() == 1);
        client.admin().addPartitionsAllowingReordering("in", 3, List.of());
        await("the rebalance", () -> listener.status().partitions().size() == 3);
        send(2, "b");
        awaitHandled("b");
        assertEquals(1, calls.get());

        release.complete(true);
        awaitHandled("b", "a", "a");
    }

    @Test
    @Tag("slow")
    void shouldJoinAgainAndLoseNothingAfterAnErrorOnItsOwnThread() throws InterruptedException {
        AtomicBoolean fails = new AtomicBoolean();
        CompletableFuture<Listener> started = new CompletableFuture<>();
        class Faults extends ThreadGroup implements Runner.Probe {
            Faults() {
                super("faults");
            }

            @Override
            public void beforeStep(String runnerName) {
                if (fails.get()) {
                    throw new OutOfMemoryError("injected");
                }
            }

            @Override
            public void beforeCleanup(String runnerName) {}
        }
        new Thread(new Faults(), () -> started.complete(listen().start(this::block))).start();
        send(0, "slow", "a");
        entered.await();
        fails.set(true);
        released.countDown();
        assertInstanceOf(OutOfMemoryError.class, awaitStuck(started.join()).error());
        fails.set(false);

        send(0, "b");
        awaitCommitted(0, 3);
        assertEquals(List.of("slow", "a", "b"), handled.stream().distinct().toList());
    }

    @Test
    void shouldFailAndEndItsThreadWhenItsBrokerIsAborted() {
        Listener listener = listen().start(this::handle);
        awaitState(listener, ListenerStatus.State.RUNNING);
        broker.abort();

        awaitState(listener, ListenerStatus.State.FAILED);
        assertInstanceOf(
                ClientClosedException.class, listener.status().failures().get(0).error());
        assertThrows(ClientClosedException.class, () -> listen().start(this::handle));
    }

    @Test
    @Tag("slow")
    void shouldStayPausedThroughARebalanceAndARestart() {
        AtomicReference<Listener> self = new AtomicReference<>();
        send(0, "a", "b");
        Listener listener = listen().autoStart(false).start(message -> {
            self.get().pause();
            handle(message);
        });
        self.set(listener);
        assertEquals(ListenerStatus.State.CLOSED, listener.status().state());
        listener.start();
        listener.start();
        assertEquals(1, client.listeners().size());
        awaitCommitted(0, 1);
        client.admin().addPartitionsAllowingReordering("in", 3, List.of());
        await("the rebalance", () -> listener.status().partitions().size() == 3);
        listener.stop();
        assertEquals(List.of(), client.admin().describeConsumerGroup("g").members());
        listener.start();
        await("a waiting record", () -> new Series(client::metrics).value("listener.buffer.used.bytes") > 0);
        assertTrue(listener.isPaused());
        assertEquals(List.of("a"), handled);

        listener.resume();
        awaitHandled("a", "b");
        listener.close();
        assertThrows(ClientClosedException.class, listener::start);
    }
}
