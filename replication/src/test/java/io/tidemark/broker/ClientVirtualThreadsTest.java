package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.BEYOND_DEADLINE;
import static io.tidemark.testing.VirtualThreads.await;
import static io.tidemark.testing.VirtualThreads.get;
import static io.tidemark.testing.VirtualThreads.repeatAndCancel;
import static io.tidemark.testing.VirtualThreads.run;
import static io.tidemark.testing.VirtualThreads.start;
import static io.tidemark.testing.VirtualThreads.startInterrupted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Listener;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.TestDeadline;
import io.tidemark.testing.VirtualThreads;
import io.tidemark.testing.VirtualThreads.Call;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients and listeners on virtual threads that share one carrier, and that are interrupted in their calls. */
@Tag("slow")
class ClientVirtualThreadsTest {
    private static final Topic<String> ORDERS = Topic.of("orders", ValueCodec.utf8());
    private static final Topic<String> BILLS = Topic.of("bills", ValueCodec.utf8());
    private static final TopicPartition FIRST = new TopicPartition("orders", 0);

    @Test
    void runScenarios(@TempDir Path directory) throws Exception {
        VirtualThreads.runScenarios(Scenarios.class, directory);
    }

    static final class Scenarios {
        private final AtomicLong numbers = new AtomicLong();
        private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
        private final Broker broker;
        private final Client client;

        Scenarios(Path directory) {
            broker = get(() -> Broker.start(BrokerConfig.builder()
                    .brokerId(1)
                    .port(0)
                    .dataDirectory(directory)
                    .coordination("local:")
                    .build()));
            client = get(() -> Client.connect(broker.address()));
            run(() -> client.admin().createTopic(ORDERS.name(), 2, 1));
            run(() -> client.admin().createTopic(BILLS.name(), 1, 1));
        }

        static void shouldDeliverEveryAcknowledgedRecordWhenCallsAreCancelled(Path directory) {
            final Scenarios test = new Scenarios(directory);
            test.cancelCalls();
            test.listenOnVirtualThreads();
            await(startInterrupted(test.client::close));
            await(startInterrupted(test.broker::close));
        }

        static void shouldLeaveTheCarrierToTheHandlersWhileAListenerCloses(Path directory) {
            final Scenarios test = new Scenarios(directory);
            final CompletableFuture<Boolean> began = new CompletableFuture<>();
            final CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
            final Listener listener = get(() -> test.client
                    .listen(BILLS, "slow")
                    .executor(VirtualThreads.executor())
                    .stopTimeout(BEYOND_DEADLINE)
                    .start(message -> {
                        began.complete(true);
                        mayEnd.get();
                    }));
            run(() -> test.client.producer().send(BILLS, "key", "one").get());
            await(began);

            final Future<?> close = startInterrupted(listener::close);
            assertFalse(close.isDone());
            run(() -> mayEnd.complete(true));

            await(close);
            final Map<TopicPartition, OffsetAndMetadata> committed =
                    get(() -> test.client.admin().listConsumerGroupOffsets("slow"));
            assertEquals(1, committed.get(new TopicPartition(BILLS.name(), 0)).offset());
            run(test.client::close);
            List.of(start(test.broker::close), start(test.broker::close)).forEach(VirtualThreads::await);
        }

        private void cancelCalls() {
            final Producer remote = get(client::producer);
            final Producer embedded = get(() -> broker.client().producer());
            final Producer small = get(() -> client.producer(
                    ProducerConfig.builder().bufferBytes(2 << 20).build()));
            final byte[] large = new byte[900_000];
            final Call flush = () -> {
                remote.send(ORDERS.record(next(), "unawaited"), (position, failure) -> {});
                remote.flush();
            };
            run(() -> client.admin().createTopic("large", 1, 1));

            repeatAndCancel(
                    () -> send(remote),
                    () -> send(embedded),
                    flush,
                    () -> {
                        try (Producer own = client.producer()) {
                            send(own);
                        }
                    },
                    () -> assertEquals(
                            2,
                            client.admin()
                                    .describeTopic(ORDERS.name())
                                    .partitions()
                                    .size()),
                    this::consume,
                    this::commitTransaction,
                    () -> small.send("large", null, large, (position, failure) -> {}));
        }

        private String next() {
            return Long.toString(numbers.incrementAndGet());
        }

        private void send(Producer producer) throws Exception {
            final String value = next();
            producer.send(ORDERS, value, value).get();
            acknowledged.add(value);
        }

        private void consume() {
            try (Consumer consumer =
                    client.consumer(ConsumerConfig.builder().groupId("readers").build())) {
                consumer.assign(List.of(FIRST));
                consumer.seekToBeginning();
                consumer.poll(Duration.ofMillis(10));
                consumer.commit();
            }
        }

        private void commitTransaction() {
            final String value = next();
            // An interrupted producer must end its transaction itself, or the listener never gets beyond it.
            final ProducerConfig config = ProducerConfig.builder()
                    .transactionalId("transaction-" + value)
                    .transactionTimeout(BEYOND_DEADLINE)
                    .build();
            try (Producer producer = client.producer(config)) {
                producer.beginTransaction();
                producer.send(ORDERS.record(value, value), (position, failure) -> {});
                producer.commitTransaction();
                acknowledged.add(value);
            }
        }

        /** Copies the records in transactions, and reads the copies. */
        private void listenOnVirtualThreads() {
            final Set<String> billed = ConcurrentHashMap.newKeySet();
            final Listener copier = get(() -> client.listen(ORDERS, "copier")
                    .executor(VirtualThreads.executor())
                    .workers(2)
                    .transactional()
                    .start(message -> message.send(BILLS, message.value(), message.value())));
            final Listener reader = get(() -> client.listen(BILLS, "reader")
                    .executor(VirtualThreads.executor())
                    .orderedByKey()
                    .workers(4)
                    .consumer(config -> config.isolationLevel(IsolationLevel.READ_COMMITTED))
                    .start(message -> billed.add(message.value())));

            assertTrue(acknowledged.size() >= 40);
            TestDeadline.await("all acknowledged records arrive", () -> billed.containsAll(acknowledged));
            List.of(startInterrupted(copier::close), start(reader::close)).forEach(VirtualThreads::await);
        }
    }
}
