package io.tidemark.sim;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.TidemarkException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The only member of one of the groups of {@link ConsumedWorkload}. */
final class ConsumedReader extends SimProcess {
    private static final long POLL_NS = 100_000_000L;

    /** Whether it commits what it has read. */
    boolean commits = true;

    /** The offset after the last record that it has read. */
    long position;

    private final SimCluster cluster;
    private final String group;
    private final ConsumedWorkload workload;
    private final Consumer consumer;
    private CompletableFuture<?> commit = CompletableFuture.completedFuture(true);
    private boolean hasUncommitted;

    ConsumedReader(SimCluster cluster, SimMachine machine, String name, String group, ConsumedWorkload workload) {
        super(cluster.world(), machine, name);
        this.cluster = cluster;
        this.group = group;
        this.workload = workload;
        consumer = startClient(cluster)
                .consumer(ConsumerConfig.builder()
                        .groupId(group)
                        .enableAutoCommit(false)
                        .autoOffsetReset(OffsetReset.EARLIEST)
                        .maxPollRecords(20)
                        .sessionTimeout(Duration.ofSeconds(3))
                        .maxPollInterval(Duration.ofSeconds(6))
                        .build());
        consumer.subscribe(List.of(ConsumedWorkload.TOPIC));
        run(POLL_NS, this::poll);
    }

    void kill() {
        die();
        cluster.network().processDied(this);
    }

    private void poll() {
        try {
            consumer.poll(Duration.ZERO).forEach(this::process);
            if (!consumer.assignment().isEmpty()) {
                workload.onCommit(group, 0);
                commit();
            }
        } catch (TidemarkException failure) {
            // The next poll continues. A deletion shows as a jump of the offsets.
        }
        run(POLL_NS, this::poll);
    }

    private void process(ConsumedRecord record) {
        if (position > 0 && record.offset() > position) {
            workload.onGone(group, record.offset());
        }
        position = record.offset() + 1;
        hasUncommitted = true;
    }

    private void commit() {
        if (commits && commit.isDone() && (hasUncommitted || commit.isCompletedExceptionally())) {
            workload.onCommit(group, position);
            hasUncommitted = false;
            commit = consumer.commitAsync();
        }
    }
}
