package io.tidemark.client.internal.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.CapturedLog;
import io.tidemark.client.internal.FakeCluster;
import io.tidemark.client.internal.FakeCluster.Act;
import io.tidemark.client.internal.FakePartition;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.agrona.LangUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An interrupt, a cancellation or a failing callback affects one call at most. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClientInterruptTest {
    private static final Duration LONG = Duration.ofMinutes(10);

    private final FakeCluster cluster = new FakeCluster(1);
    private final FakePartition partition = cluster.createTopic("t", 1).get(0);
    private final Client client = Client.connect(cluster.addresses());

    @AfterEach
    void close() {
        client.close(Duration.ZERO);
        cluster.close();
    }

    @Test
    void shouldEndALoopOfInterruptedPolls() {
        Consumer consumer = client.consumer();
        consumer.assign("t");
        for (int round = 0; round < 2; round++) {
            Thread.currentThread().interrupt();
            assertEquals(List.of(), consumer.poll(LONG));
            assertEquals(List.of(), consumer.poll(Duration.ZERO));
            for (int poll = 0; poll < 2; poll++) {
                TidemarkException thrown = assertThrows(TidemarkException.class, () -> consumer.poll(LONG));
                assertInstanceOf(InterruptedException.class, thrown.getCause());
            }
            assertTrue(Thread.interrupted());
            assertEquals(List.of(), consumer.poll(Duration.ofMillis(1)));
        }
    }

    /** Interrupts a call before it begins or once it waits. It may return, or throw and name the interrupt. */
    private static void interrupt(boolean before, Runnable call) {
        CompletableFuture<Boolean> statusKept = new CompletableFuture<>();
        AtomicBoolean sent = new AtomicBoolean();
        AtomicBoolean ended = new AtomicBoolean();
        Thread caller = new Thread(() -> {
            if (before) {
                Thread.currentThread().interrupt();
            }
            try {
                call.run();
            } catch (RuntimeException e) {
                if (!(e instanceof TidemarkException) || !e.getMessage().contains("interrupted")) {
                    statusKept.completeExceptionally(e);
                }
            }
            ended.set(true);
            while (!sent.get()) {
                Thread.onSpinWait();
            }
            statusKept.complete(Thread.interrupted());
        });
        caller.start();
        if (!before) {
            while (caller.getState() == Thread.State.RUNNABLE && !ended.get()) {
                Thread.onSpinWait();
            }
            caller.interrupt();
        }
        sent.set(true);
        assertTrue(statusKept.join());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldDeliverAcceptedRecordsAfterInterruptedCalls(boolean before) {
        Producer producer = client.producer(
                ProducerConfig.builder().batchBytes(1024).bufferBytes(1024).build());
        Consumer consumer = client.consumer();
        Consumer closed = client.consumer();
        consumer.assign("t");
        cluster.on(() -> cluster.script = (broker, to, batch) -> Act.REJECT);
        var accepted = producer.send("t", null, new byte[800]);

        interrupt(before, () -> producer.send("t", null, new byte[800], (position, failure) -> {}));
        interrupt(before, () -> producer.send("unknown", null, null, (position, failure) -> {}));
        interrupt(before, producer::flush);
        interrupt(before, producer::close);
        interrupt(before, () -> consumer.assign("unknown"));
        interrupt(before, () -> consumer.poll(LONG));
        interrupt(before, consumer::seekToEnd);
        interrupt(before, () -> consumer.position("t", 0));
        interrupt(before, closed::close);
        interrupt(before, () -> client.admin().brokerCounters(99));
        interrupt(before, () -> client.admin().createTopic("other", 1, 1));
        interrupt(before, () -> Client.connect(cluster.addresses()).close());
        assertFalse(accepted.isDone());

        cluster.on(() -> cluster.script = (broker, to, batch) -> Act.SERVE);
        assertEquals(0, accepted.join().offset());
        assertThrows(ClientClosedException.class, () -> producer.send("t", null, null));
        assertThrows(ClientClosedException.class, () -> closed.poll(LONG));
        producer.close();
        consumer.seekToBeginning();
        assertEquals(1, consumer.poll(LONG).size());
        assertEquals(1, client.producer().send("t", null, new byte[1]).join().offset());
        assertTrue(client.admin().listTopics().contains("t"));
    }

    @Test
    void shouldIsolateTheRecordsOfOneBatch() throws InterruptedException {
        Producer producer =
                client.producer(ProducerConfig.builder().linger(LONG).build());
        CompletableFuture<Boolean> sawInterrupt = new CompletableFuture<>();
        try (CapturedLog log = new CapturedLog(BatchDelivery.class)) {
            assertTrue(producer.send("t", null, new byte[1]).cancel(true));
            producer.send(
                    "t",
                    null,
                    new byte[1],
                    (position, failure) -> LangUtil.rethrowUnchecked(new IOException("checked")));
            producer.send(
                    "t",
                    null,
                    new byte[1],
                    (position, failure) -> Thread.currentThread().interrupt());
            producer.send(
                    "t",
                    null,
                    new byte[1],
                    (position, failure) ->
                            sawInterrupt.complete(Thread.currentThread().isInterrupted()));
            producer.flush();
            log.await("offset=1: checked");
        }
        assertFalse(sawInterrupt.join());
        assertEquals(4, cluster.values(partition).size());
        assertEquals(4, client.producer().send("t", null, new byte[1]).join().offset());
    }
}
