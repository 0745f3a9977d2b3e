package io.tidemark.sim;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.SteppedClient;
import java.time.Duration;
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

    /** The offset of the last record that the worker has processed in each turn. */
    private final Map<Turn, Long> lastOffsets = new HashMap<>();

    /** The ownership of a partition between two rebalances. */
    private record Turn(String memberId, int generation, int partition) {}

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
        if (isPlain) {
            consumer.subscribe(SimClient.TOPIC);
        } else {
            consumer.subscribe(List.of(SimClient.TOPIC), new IncrementalRebalanceListener() {});
        }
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
        GroupPositions member = consumer.groupPositions();
        Long last =
                lastOffsets.put(new Turn(member.memberId(), member.generation(), record.partition()), record.offset());
        if (last != null && record.offset() <= last) {
            workload.onRepeated(name, record);
        }
        workload.onProcessed(name, record);
    }
}
