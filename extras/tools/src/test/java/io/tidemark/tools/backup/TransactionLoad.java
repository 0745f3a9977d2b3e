package io.tidemark.tools.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Client;
import io.tidemark.client.CommitFailedException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordPosition;
import io.tidemark.testing.TestDeadline;
import io.tidemark.tools.system.Worker;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Two applications that run until they are stopped. One writes transactions to every partition of {@link #INPUT} and
 * to the compacted {@link #STATE}, and aborts some. The other is a group that copies the input to {@link #OUTPUT}, in
 * transactions that include its offsets.
 */
final class TransactionLoad implements AutoCloseable {
    static final String INPUT = "input";
    static final String OUTPUT = "output";
    static final String STATE = "state";
    static final String GROUP = "copier";
    static final int PARTITIONS = 3;
    static final Duration POLL = Duration.ofMillis(20);

    private static final int RECORDS_PER_PARTITION = 5;

    /** A record and its place. */
    record Stored(String topic, int partition, long offset, String key, String value) {
        static Stored of(ConsumedRecord record) {
            return new Stored(
                    record.topic(),
                    record.partition(),
                    record.offset(),
                    new String(record.key(), UTF_8),
                    new String(record.value(), UTF_8));
        }
    }

    /** A transaction, and the time at which its commit had returned. */
    record Commit(Instant time, List<Stored> records) {}

    private final Client client;
    private final Queue<Commit> commits = new ConcurrentLinkedQueue<>();
    private final AtomicLong copies = new AtomicLong();
    private final Worker writer = Worker.named("writer");
    private final Worker copier = Worker.named("copier");
    private final List<Worker.Task<?>> tasks;
    private volatile boolean isStopping;

    TransactionLoad(Client client) {
        this.client = client;
        client.admin().createTopic(INPUT, PARTITIONS, 3);
        client.admin().createTopic(OUTPUT, PARTITIONS, 3);
        client.admin()
                .createTopic(NewTopic.builder(STATE)
                        .partitions(1)
                        .replicationFactor(3)
                        .setting("cleanup.policy", "compact")
                        .setting("max.compaction.lag.ms", "500")
                        .build());
        tasks = List.of(writer.run(this::write), copier.run(this::copy));
    }

    static ConsumerConfig.Builder committedReads() {
        return ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .autoOffsetReset(OffsetReset.EARLIEST);
    }

    private Producer producer(String id) {
        return client.producer(ProducerConfig.builder()
                .transactionalId(id)
                .transactionTimeout(TestDeadline.BEYOND_DEADLINE)
                .deliveryTimeout(TestDeadline.BEYOND_DEADLINE)
                .build());
    }

    private void write() {
        try (Producer producer = producer("writer")) {
            for (int number = 0; !isStopping; number++) {
                producer.beginTransaction();
                List<CompletableFuture<Stored>> sent = new ArrayList<>();
                for (int i = 0; i < PARTITIONS * RECORDS_PER_PARTITION; i++) {
                    sent.add(send(producer, INPUT, i % PARTITIONS, number + "." + i, "x".repeat(100)));
                }
                // Each key is replaced a few times, and then stays.
                sent.add(send(producer, STATE, 0, "key-" + number / 4, Integer.toString(number)));
                List<Stored> records =
                        sent.stream().map(CompletableFuture::join).toList();
                if (number % 5 == 4) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                    commits.add(new Commit(Instant.now(), records));
                }
            }
        }
    }

    private static CompletableFuture<Stored> send(
            Producer producer, String topic, int partition, String key, String value) {
        CompletableFuture<RecordPosition> sent =
                producer.send(topic, partition, key.getBytes(UTF_8), value.getBytes(UTF_8));
        return sent.thenApply(position -> new Stored(topic, partition, position.offset(), key, value));
    }

    private void copy() {
        try (Producer producer = producer(GROUP);
                Consumer consumer = client.consumer(
                        committedReads().groupId(GROUP).enableAutoCommit(false).build())) {
            consumer.subscribe(INPUT);
            while (!isStopping) {
                List<ConsumedRecord> records = consumer.poll(POLL);
                if (!records.isEmpty()) {
                    copy(records, consumer, producer);
                }
            }
        }
    }

    private void copy(List<ConsumedRecord> records, Consumer consumer, Producer producer) {
        producer.beginTransaction();
        try {
            for (ConsumedRecord record : records) {
                var unused = producer.send(OUTPUT, record.key(), record.value());
            }
            producer.sendOffsets(consumer.groupPositions());
            producer.commitTransaction();
            copies.incrementAndGet();
        } catch (CommitFailedException rebalanced) {
            producer.abortTransaction();
            consumer.seekToCommitted();
        }
    }

    /** Waits until both applications have committed some more transactions. */
    void awaitProgress() {
        int written = commits.size() + 10;
        long copied = copies.get() + 3;
        TestDeadline.await("more transactions", () -> {
            tasks.stream().filter(Worker.Task::isDone).forEach(task -> task.await(Duration.ZERO));
            return commits.size() >= written && copies.get() >= copied;
        });
    }

    /** Lets the open transactions end, and returns all that the first application has committed. */
    List<Commit> stop() {
        isStopping = true;
        tasks.forEach(task -> task.await(TestDeadline.DEADLINE));
        return List.copyOf(commits);
    }

    @Override
    public void close() {
        isStopping = true;
        try (copier) {
            writer.close();
        }
    }
}
