package io.tidemark.client.internal;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.internal.FakeCluster.Act;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.transport.NettyTransport;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** when the client thread exits, every pending operation fails with the cause. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClientThreadTest {
    private final FakeCluster cluster = new FakeCluster(1);
    private final AtomicBoolean isBroken = new AtomicBoolean();
    private final Client client;
    private final Producer producer;
    private final Thread thread;

    ClientThreadTest() {
        cluster.createTopic("t", 1);
        client = TidemarkClient.connect(
                new BrokerAddresses(HostPort.parse(cluster.addresses()), ""),
                ClientConfig.builder().build(),
                NettyTransport.factory(),
                new ClientAgent.Clocks(this::nanoTime, SystemEpochClock.INSTANCE));
        producer = client.producer();
        CompletableFuture<Thread> own = new CompletableFuture<>();
        producer.send("t", 0, null, new byte[1], (position, failure) -> {
            own.complete(Thread.currentThread());
            throw new AssertionError("injected: the callback of an application");
        });
        thread = own.join();
    }

    private long nanoTime() {
        if (Thread.currentThread().getName().equals("tidemark-client") && isBroken.getAndSet(false)) {
            throw new LinkageError("injected");
        }
        return SystemNanoClock.INSTANCE.nanoTime();
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private void assertEndsWith(String cause, Runnable fault) {
        cluster.on(() -> cluster.script = (broker, partition, batch) -> Act.IGNORE);
        CompletableFuture<RecordPosition> inFlight = producer.send("t", 0, null, new byte[1]);
        fault.run();
        ExecutionException thrown =
                assertThrows(ExecutionException.class, () -> inFlight.get(DEADLINE.toSeconds(), TimeUnit.SECONDS));
        String text = String.valueOf(
                assertInstanceOf(ClientClosedException.class, thrown.getCause()).getMessage());
        assertTrue(text.contains(cause) && text.endsWith("close it and connect again"), text);
        assertThrows(ClientClosedException.class, () -> producer.send("t", 0, null, new byte[1]));
        assertThrows(ClientClosedException.class, client::producer);
    }

    @Test
    void shouldReportAndSurviveAnInterruptOfItsThread() throws InterruptedException {
        try (CapturedLog log = new CapturedLog(ClientAgent.class)) {
            ClientAccess.agent(client).execute(thread::interrupt);
            log.await("interrupted");
        }
        // Netty clears an interrupt that arrives during a select, so this one may go unreported.
        thread.interrupt();
        assertEquals(1, producer.send("t", 0, null, new byte[1]).join().offset());
    }

    @Test
    void shouldEndItsThreadWhenAnInterruptedCallerClosesIt() {
        Thread.currentThread().interrupt();
        client.close();
        assertTrue(Thread.interrupted());
        assertEquals(Thread.State.TERMINATED, thread.getState());
    }

    @Test
    void shouldFailWhatIsInFlightAfterAnError() {
        assertEndsWith("LinkageError: injected", () -> isBroken.set(true));
    }

    @Test
    void shouldContinueWhenACallbackThrowsAnError() {
        assertEquals(1, producer.send("t", 0, null, new byte[1]).join().offset());
    }

    /** A caller frees what a rejected command would have used. */
    @RepeatedTest(20)
    void shouldEitherRunOrRejectEachCommandDuringTheClose() {
        ClientAgent agent = ClientAccess.agent(client);
        AtomicLong ran = new AtomicLong();
        CompletableFuture<Boolean> running = new CompletableFuture<>();
        CompletableFuture<Long> accepted = CompletableFuture.supplyAsync(
                () -> {
                    for (long count = 0; ; count++) {
                        try {
                            agent.execute(() -> running.complete(ran.incrementAndGet() > 0));
                        } catch (ClientClosedException closed) {
                            return count;
                        }
                    }
                },
                task -> new Thread(task).start());
        running.join();

        client.close();

        assertEquals(accepted.join(), ran.get());
    }
}
