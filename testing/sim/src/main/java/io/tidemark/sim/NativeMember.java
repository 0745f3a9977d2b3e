package io.tidemark.sim;

import static io.tidemark.sim.Scenario.demand;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The real consumer as a member of a mixed group. Its callbacks need the classic protocol. */
class NativeMember extends MixedMember implements ConsumerRebalanceListener {
    private final Consumer consumer;
    private long busyUntilNs;

    /** A member that lets the coordinator assign. */
    static final class Incremental extends NativeMember implements IncrementalRebalanceListener {
        Incremental(MixedGroupWorkload workload, int number) {
            super(workload, number);
        }
    }

    NativeMember(MixedGroupWorkload workload, int number) {
        super(workload, number);
        consumer = client.consumer(ConsumerConfig.builder()
                .groupId(GROUP)
                .enableAutoCommit(false)
                .autoOffsetReset(OffsetReset.EARLIEST)
                .sessionTimeout(SESSION)
                .heartbeatInterval(SESSION.dividedBy(10))
                .maxPollInterval(REBALANCE_TIMEOUT)
                .build());
        consumer.subscribe(List.of(SimClient.TOPIC), this);
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        consumer.pause(partitions);
        own(partitions);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        own(List.of());
    }

    /** The member keeps its session and its partitions, but does not poll, as in a slow handler. */
    void stayBusy(long durationNs) {
        busyUntilNs = world.scheduler().nowNs() + durationNs;
    }

    @Override
    void poll() {
        if (world.scheduler().nowNs() < busyUntilNs) {
            return;
        }
        try {
            consumer.poll(Duration.ZERO);
        } catch (TidemarkException failure) {
            demand(
                    "G-04",
                    failure.reason().retriable() || workload.cluster.hasDeclaredLoss(),
                    name + " polls: " + failure);
        }
    }

    @Override
    void leave() {
        consumer.unsubscribe();
    }

    @Override
    CompletableFuture<Boolean> commit(List<TopicPartition> partitions) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new LinkedHashMap<>();
        partitions.forEach(partition -> offsets.put(partition, new OffsetAndMetadata(0)));
        return consumer.commitAsync(offsets).thenApply(done -> true);
    }
}
