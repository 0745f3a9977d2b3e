package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.Listener;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.client.internal.admin.GroupDetails;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members join and leave while a handler of another member does not return. */
@Tag("slow")
class ListenerDeploymentTest extends ListenerCase {
    private static final Duration HEARTBEAT = Duration.ofMillis(20);

    private final CountDownLatch entered = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);

    @AfterEach
    void release() {
        released.countDown();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "transactional", "delays", "keys"})
    void shouldKeepTheOtherListenersRunning(String kind) throws InterruptedException {
        client.admin().addPartitionsAllowingReordering("in", 6, List.of());
        // The slow handler outlasts this timeout, which must not apply to a move.
        start(kind, Duration.ZERO);
        awaitShares(6);
        Listener second = start(kind);
        awaitShares(3, 3);
        send(0, "slow");
        entered.await();
        send(2, "moved");

        start(kind);
        awaitShares(3, 2, 1);
        send(3, "kept");
        awaitHandled("kept");
        second.close();
        awaitShares(3, 3);
        send(3, "taken");
        awaitHandled("kept", "taken");
        client.admin().addPartitionsAllowingReordering("in", 8, List.of());
        awaitShares(3, 4);
        send(7, "added");
        awaitHandled("kept", "taken", "added");

        released.countDown();
        awaitShares(4, 4);
        awaitCommitted(2, 1);
        awaitCommitted(7, 1);
        awaitHandled("kept", "taken", "added", "slow", "moved");
        assertEquals(
                handled.stream().sorted().toList(),
                values(read("out")).stream().sorted().toList());
    }

    @Test
    void shouldMoveAPartitionWhoseHandlerOutlastsThePollInterval() throws InterruptedException {
        listen().stopTimeout(Duration.ofHours(1))
                .consumer(config -> config.heartbeatInterval(HEARTBEAT).maxPollInterval(Duration.ofMillis(500)))
                .start(message -> {
                    entered.countDown();
                    released.await();
                });
        send(1, "hangs");
        entered.await();

        start("plain");
        awaitHandled("hangs");
    }

    @Test
    void shouldClearAnInterruptOfTheThreadThatKeepsTheRetryTopic() {
        start("delays");
        Supplier<Stream<Thread>> keepers = () -> Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("tidemark-listener-.*-retries"));
        awaitShares(client.admin().describeTopic("in").partitions().size());
        await("the thread runs", () -> keepers.get().findAny().isPresent());

        keepers.get().forEach(Thread::interrupt);

        // A thread that spins also clears its flag for a moment, but not while it parks.
        Predicate<Thread> parks = thread ->
                !thread.isInterrupted() && thread.getState() == Thread.State.TIMED_WAITING && !thread.isInterrupted();
        await("it parks again", () -> keepers.get().allMatch(parks));
    }

    @Test
    void shouldKeepTopicsCoPartitionedWithEachKindOfCallbacks() {
        ConsumerConfig config = ConsumerConfig.builder()
                .groupId("g")
                .heartbeatInterval(HEARTBEAT)
                .build();
        List<ConsumerRebalanceListener> kinds =
                List.of(new ConsumerRebalanceListener() {}, new IncrementalRebalanceListener() {});
        try (Consumer first = client.consumer(config)) {
            first.subscribe(List.of("in", "out"), new IncrementalRebalanceListener() {});
            for (ConsumerRebalanceListener callbacks : kinds) {
                pollUntilShares(4, first);
                assertTrue(describe().isIncremental());
                try (Consumer second = client.consumer(config)) {
                    second.subscribe(List.of("in", "out"), callbacks);
                    pollUntilShares(2, first, second);
                    assertEquals(
                            Set.of(new TopicPartition("in", 1), new TopicPartition("out", 1)), second.assignment());
                    assertEquals(
                            callbacks instanceof IncrementalRebalanceListener,
                            describe().isIncremental());
                }
            }
        }
    }

    private static void pollUntilShares(int partitions, Consumer... consumers) {
        await("the shares", () -> {
            List.of(consumers).forEach(consumer -> consumer.poll(Duration.ofMillis(1)));
            return List.of(consumers).stream()
                    .allMatch(consumer -> consumer.assignment().size() == partitions);
        });
    }

    private Listener start(String kind) {
        return start(kind, Duration.ofHours(1));
    }

    private Listener start(String kind, Duration stopTimeout) {
        Listener.Builder<String> builder =
                listen().stopTimeout(stopTimeout).consumer(config -> config.heartbeatInterval(HEARTBEAT));
        if (kind.equals("transactional")) {
            builder.transactional();
        } else if (kind.equals("delays")) {
            builder.retryAfter(Duration.ofSeconds(1));
        } else if (kind.equals("keys")) {
            builder.orderedByKey();
        }
        return builder.start(message -> {
            if (message.value().equals("slow")) {
                entered.countDown();
                released.await();
            }
            message.send(OUT.record("key", message.value()));
            handle(message);
        });
    }

    private GroupDetails describe() {
        return ((ClientAdmin) client.admin()).describeGroupDetails("g");
    }

    /** Waits until the members have that many partitions of the listeners' topic, in the order of their joins. */
    private void awaitShares(int... counts) {
        List<Long> expected = IntStream.of(counts).asLongStream().boxed().toList();
        await("the group", () -> client.admin().listConsumerGroups().contains("g"));
        await(
                "the shares " + expected,
                () -> describe().description().members().stream()
                        .map(member -> member.assignment().stream()
                                .filter(name -> name.topic().equals("in"))
                                .count())
                        .toList()
                        .equals(expected));
    }
}
