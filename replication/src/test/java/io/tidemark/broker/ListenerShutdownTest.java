package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What listeners and embedded producers can do while their broker closes. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ListenerShutdownTest {
    /** A close that waits for this long fails the test. */
    private static final Duration NEVER = Duration.ofMinutes(10);

    @TempDir
    Path root;

    @ParameterizedTest
    @EnumSource
    void shouldLetAListenerWriteToThePartitionThatItLoses(ThreadingMode mode) {
        Broker broker = start(mode, NEVER);
        var written = new CompletableFuture<RecordPosition>();
        onLoss(broker, () -> {
            try (Client client = broker.client()) {
                written.complete(client.producer().send("t", null, new byte[1]).join());
            }
        });
        broker.close();
        assertTrue(written.isDone());
        assertEquals(1, written.join().offset());
    }

    @Test
    void shouldWaitForOtherListenersButNotForThoseThatClose() {
        Broker broker = start(ThreadingMode.DEDICATED, NEVER);
        Producer producer = broker.client().producer();
        var written = new CompletableFuture<RecordPosition>();
        onLoss(broker, broker::close);
        onLoss(broker, broker::close);
        onLoss(
                broker,
                () -> written.complete(producer.send("t", null, new byte[1]).join()));
        broker.close();
        assertTrue(written.isDone());
        assertEquals(BrokerState.Status.CLOSED, broker.state().status());
    }

    @Test
    @Tag("slow")
    void shouldCloseDespiteAListenerThatHangs() {
        Broker broker = start(ThreadingMode.DEDICATED, Duration.ofSeconds(2));
        var released = new CompletableFuture<Void>();
        onLoss(broker, released::join);
        try {
            broker.close();
            assertEquals(BrokerState.Status.CLOSED, broker.state().status());
            assertFalse(broker.state().cause().isPresent());
        } finally {
            released.complete(null);
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldCompleteSendsThatAListenerLeavesBuffered(ThreadingMode mode) {
        Broker broker = start(mode, NEVER);
        Producer producer = broker.client()
                .producer(
                        ProducerConfig.builder().linger(Duration.ofSeconds(20)).build());
        var buffered = new CompletableFuture<CompletableFuture<RecordPosition>>();
        onLoss(broker, () -> buffered.complete(producer.send("t", null, new byte[1])));
        broker.close();
        assertTrue(buffered.isDone() && buffered.join().isDone());
        if (mode == ThreadingMode.DEDICATED) {
            assertEquals(1, buffered.join().join().offset());
        } else {
            assertInstanceOf(
                    TidemarkException.class,
                    assertThrows(CompletionException.class, buffered.join()::join)
                            .getCause());
        }
    }

    private Broker start(ThreadingMode mode, Duration closeTimeout) {
        Broker broker = Broker.start(SingleBroker.config(root)
                .threading(mode)
                .closeTimeout(closeTimeout)
                .build());
        SingleBroker.serve(broker, mode, () -> SingleBroker.createAndSend(broker.address()));
        Cluster.await("the leadership", () -> !broker.leaderships().isEmpty());
        return broker;
    }

    private static void onLoss(Broker broker, Runnable action) {
        broker.addListener(new BrokerListener() {
            @Override
            public void onLeadershipLost(PartitionLeadership leadership) {
                action.run();
            }
        });
    }
}
