package io.tidemark.sim;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.ReadFrom;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** A process that reads the committed records of topics from their beginning. */
final class TransactionReader extends SimProcess {
    private static final long POLL_NS = 50_000_000L;

    private final TransactionWorkload workload;
    private final SteppedClient client;
    private final Consumer consumer;
    private final List<String> topics;
    private final java.util.function.Consumer<ConsumedRecord> onRecord;
    private boolean isAssigned;

    TransactionReader(
            TransactionWorkload workload, List<String> topics, java.util.function.Consumer<ConsumedRecord> onRecord) {
        super(workload.cluster.world(), workload.nextMachine(), "reader of " + topics);
        this.workload = workload;
        this.topics = topics;
        this.onRecord = onRecord;
        client = startClient(workload.cluster);
        ConsumerConfig.Builder config = ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .fetchMaxBytes(1024);
        if (!workload.cluster.clientRack.isEmpty()) {
            config.readFrom(ReadFrom.NEAREST).clientRack(workload.cluster.clientRack);
        }
        consumer = client.consumer(config.build());
        run(1, this::poll);
    }

    private void poll() {
        if (isAssigned) {
            read();
        } else if (topics.stream().allMatch(topic -> client.partitions(topic) != null)) {
            consumer.assign(partitions());
            partitions().forEach(partition -> consumer.seek(partition.topic(), partition.partition(), 0));
            isAssigned = true;
        } else {
            topics.forEach(client::follow);
        }
        run(POLL_NS, this::poll);
    }

    private void read() {
        try {
            consumer.poll(Duration.ZERO).forEach(onRecord);
        } catch (TidemarkException failure) {
            // Corrupt frames and bit rot are reported until they are repaired. Any other failure stops the reader.
            if (failure.reason() != ErrorCode.CORRUPT_BATCH) {
                workload.report(new SimViolation("T-03", name + " failed: " + failure.getMessage(), failure));
            }
        }
    }

    private List<TopicPartition> partitions() {
        return topics.stream()
                .flatMap(topic -> Objects.requireNonNull(client.partitions(topic)).stream()
                        .map(known -> new TopicPartition(topic, known.partition())))
                .toList();
    }

    /** Returns whether the reader has passed everything that the leaders have. */
    boolean isAtEnd() {
        return isAssigned
                && partitions().stream().allMatch(partition -> {
                    long end = workload.logEnd(partition);
                    return end == 0 || (end > 0 && consumer.position(partition.topic(), partition.partition()) == end);
                });
    }

    void kill() {
        die();
        workload.cluster.network().processDied(this);
    }
}
