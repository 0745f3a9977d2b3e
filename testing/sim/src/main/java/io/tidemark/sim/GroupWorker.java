package io.tidemark.sim;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A process whose consumer shares the topic with its group and commits what it has processed. */
final class GroupWorker extends SimProcess {
    static final String GROUP = "workers";

    private static final long POLL_NS = 100_000_000L;

    private final SimCluster cluster;
    private final GroupWorkload workload;
    private final Consumer consumer;
    private CompletableFuture<?> commit = CompletableFuture.completedFuture(true);

    /** By partition, the offset of the last record that the worker has processed since its last rebalance. */
    private final Map<Integer, Long> lastOffsets = new HashMap<>();

    private class Callbacks implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            lastOffsets.clear();
        }
    }

    private final class IncrementalCallbacks extends Callbacks implements IncrementalRebalanceListener {}

    GroupWorker(SimCluster cluster, SimMachine machine, String name, GroupWorkload workload, boolean isPlain) {
        super(cluster.world(), machine, name);
        this.cluster = cluster;
        this.workload = workload;
        SteppedClient client = startClient(cluster);
        consumer = client.consumer(ConsumerConfig.builder()
                .groupId(GROUP)
                .enableAutoCommit(false)
                .autoOffsetReset(OffsetReset.EARLIEST)
                .maxPollRecords(50)
                .sessionTimeout(Duration.ofSeconds(3))
                .maxPollInterval(Duration.ofSeconds(6))
                .build());
        consumer.subscribe(List.of(SimClient.TOPIC), isPlain ? new Callbacks() : new IncrementalCallbacks());
        run(POLL_NS, this::poll);
    }

    void kill() {
        die();
        cluster.network().processDied(this);
    }

    private void poll() {
        try {
            List<ConsumedRecord> records = consumer.poll(Duration.ZERO);
            records.forEach(this::process);
            if (commit.isDone() && !consumer.assignment().isEmpty() && (!records.isEmpty() || workload.isFinishing())) {
                commit = consumer.commitAsync();
            }
        } catch (TidemarkException failure) {
            workload.onFailure(name, failure);
        }
        run(POLL_NS, this::poll);
    }

    /** The consumer resets its position without an exception, so only its records show a reset. */
    private void process(ConsumedRecord record) {
        Long last = lastOffsets.put(record.partition(), record.offset());
        if (last != null && record.offset() <= last) {
            workload.onRepeated(name, record);
        }
        workload.onProcessed(name, record);
    }
}
