package io.tidemark.tools.soak;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerFencedException;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Worker;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Copies the position of every checked record to another topic, in transactions with its group's offsets, and aborts
 * some. A reader of committed records must find each position once.
 */
final class TransactionLoad implements AutoCloseable {
    private static final String TOPIC = "copies";
    private static final int PARTITIONS = 3;
    private static final int ABORT_INTERVAL = 7;
    private static final Duration TICK = Duration.ofMillis(100);

    private final Client client;
    private final Consumer input;
    private final Consumer output;
    private final Producer producer;
    private final Worker worker = Worker.named("soak-transactions");
    private final Worker.Task<?> task;

    /** By input partition, the offsets whose copies were read. */
    private final Map<TopicPartition, BitSet> copied = new HashMap<>();

    private volatile long copies;
    private volatile boolean isStopped;
    private long duplicates;
    private long commits;
    private long aborts;

    /** Starts to copy. The producer and the consumers end with the client. */
    TransactionLoad(Client client, int replicationFactor) {
        this.client = client;
        client.admin()
                .createTopic(NewTopic.builder(TOPIC)
                        .partitions(PARTITIONS)
                        .replicationFactor(replicationFactor)
                        .durability(NewTopic.Durability.FSYNCED)
                        .ifNotExists()
                        .build());
        producer = client.producer(
                ProducerConfig.builder().transactionalId("copier").build());
        input = client.consumer(ConsumerConfig.builder()
                .groupId("copiers")
                .enableAutoCommit(false)
                .autoOffsetReset(OffsetReset.EARLIEST)
                .build());
        input.subscribe(CheckedLoad.TOPICS);
        output = client.consumer(ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .build());
        output.assign(TOPIC);
        output.seekToBeginning();
        task = worker.run(() -> {
            while (!isStopped) {
                copy(input.poll(TICK));
                readCopies(Duration.ZERO);
            }
        });
    }

    private void copy(List<ConsumedRecord> records) {
        if (records.isEmpty()) {
            return;
        }
        try {
            producer.beginTransaction();
            for (ConsumedRecord record : records) {
                byte[] value = ByteBuffer.allocate(3 * Integer.BYTES)
                        .putInt(CheckedLoad.TOPICS.indexOf(record.topic()))
                        .putInt(record.partition())
                        .putInt(Math.toIntExact(record.offset()))
                        .array();
                producer.send(TOPIC, (int) (record.offset() % PARTITIONS), null, value, (position, failure) -> {});
            }
            producer.sendOffsets(input.groupPositions());
            if ((commits + aborts) % ABORT_INTERVAL != 0) {
                producer.commitTransaction();
                commits++;
                return;
            }
        } catch (ProducerFencedException e) {
            throw e;
        } catch (TidemarkException e) {
            // A fault has ended the transaction, or has hidden its outcome.
        }
        Machine.await("the abort of a transaction", Server.TIMEOUT, this::abort, () -> "commits=" + commits);
        input.seekToCommitted();
    }

    private boolean abort() {
        try {
            producer.abortTransaction();
            aborts++;
        } catch (IllegalStateException committed) {
            commits++;
        } catch (ProducerFencedException e) {
            throw e;
        } catch (TidemarkException unavailable) {
            return false;
        }
        return true;
    }

    private void readCopies(Duration timeout) {
        for (List<ConsumedRecord> read = output.poll(timeout); !read.isEmpty(); read = output.poll(Duration.ZERO)) {
            for (ConsumedRecord record : read) {
                ByteBuffer value = ByteBuffer.wrap(Objects.requireNonNull(record.value()));
                BitSet offsets = copied.computeIfAbsent(
                        new TopicPartition(CheckedLoad.TOPICS.get(value.getInt()), value.getInt()),
                        key -> new BitSet());
                int offset = value.getInt();
                duplicates += offsets.get(offset) ? 1 : 0;
                offsets.set(offset);
            }
            copies = copied.values().stream().mapToLong(BitSet::cardinality).sum();
        }
    }

    /** Waits for a copy of every record, and reports the result. The checked load must have ended. */
    void finish(SoakReport report) {
        long records = countRecords();
        Machine.await(
                "the copy of every record",
                Server.TIMEOUT,
                () -> task.isDone() || copies >= records,
                () -> "records=" + records + ", copies=" + copies);
        isStopped = true;
        task.await(Server.TIMEOUT);
        Map<TopicPartition, Long> ends = endOffsets(List.of(TOPIC));
        Machine.await(
                "the end of every transaction",
                Server.TIMEOUT,
                () -> {
                    readCopies(TICK);
                    return ends.entrySet().stream()
                            .allMatch(end -> output.position(TOPIC, end.getKey().partition()) >= end.getValue());
                },
                () -> "ends=" + ends);
        report.print("commits=" + commits + " aborts=" + aborts + " copiesMissing=" + (records - copies)
                + " copiesRepeated=" + duplicates);
        if (copies != records || duplicates > 0) {
            report.fail("the transactions did not copy each record once");
        }
    }

    private long countRecords() {
        return endOffsets(CheckedLoad.TOPICS).values().stream()
                .mapToLong(end -> end)
                .sum();
    }

    private Map<TopicPartition, Long> endOffsets(List<String> topics) {
        Map<TopicPartition, Long> ends = new HashMap<>();
        for (String topic : topics) {
            try (Consumer consumer = client.consumer(ConsumerConfig.builder()
                    .isolationLevel(IsolationLevel.READ_UNCOMMITTED)
                    .build())) {
                consumer.assign(topic);
                ends.putAll(consumer.endOffsets(consumer.assignment()));
            }
        }
        return ends;
    }

    @Override
    public void close() {
        isStopped = true;
        worker.close();
    }
}
