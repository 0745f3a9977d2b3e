package io.tidemark.sim;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Takes read barriers through one client, and checks each against the committed log (I-22). */
final class BarrierReader {
    private static final long PAUSE_MAX_NS = 100_000_000L;

    private final SimCluster cluster;
    private final SimClient client;
    private final Consumer consumer;

    BarrierReader(SimCluster cluster, SimClient client) {
        this.cluster = cluster;
        this.client = client;
        this.consumer = client.client().consumer(ConsumerConfig.builder().build());
    }

    /** Takes barriers, which may overlap, through random clients for as long as they send. */
    static void work(SimCluster cluster, SplittableRandom random) {
        work(cluster, random, new HashMap<>());
    }

    private static void work(SimCluster cluster, SplittableRandom random, Map<SimClient, BarrierReader> readers) {
        List<SimClient> clients = cluster.allClients().stream()
                .filter(client -> client.isWorking() && client.isSending() && !client.isDead())
                .toList();
        if (!clients.isEmpty()) {
            SimClient client = clients.get(random.nextInt(clients.size()));
            int partition = random.nextInt(cluster.world().parameters().partitions());
            client.run(1, () -> {
                var unused = readers.computeIfAbsent(client, key -> new BarrierReader(cluster, key))
                        .read(partition);
            });
        }
        cluster.world().scheduler().after(1 + random.nextLong(PAUSE_MAX_NS), () -> work(cluster, random, readers));
    }

    /** Completes with the barrier's offset, or with -1 if it timed out. */
    CompletableFuture<Long> read(int partition) {
        PartitionModel model = cluster.oracle().model(partition);
        TopicPartition name = new TopicPartition(SimClient.TOPIC, partition);
        // Every acknowledged record is committed (I-18), so this is at least the end of those.
        long committedBefore = model.committedEnd();
        return consumer.readBarrierAsync(List.of(name)).handle((offsets, failure) -> {
            if (failure != null) {
                checkFailure(failure);
                return -1L;
            }
            return check(model, committedBefore, offsets, name);
        });
    }

    private long check(
            PartitionModel model, long committedBefore, Map<TopicPartition, Long> offsets, TopicPartition name) {
        long offset = Objects.requireNonNull(offsets.get(name));
        cluster.world().trace().mix(offset);
        boolean hasLoss = model.record != null && model.record.lossEpoch() >= 0;
        if (!hasLoss && (offset < committedBefore || offset > model.committedEnd())) {
            fail(
                    "a read barrier is outside the committed ends at its start and finish: partition=" + model.partition
                            + ", barrier=" + offset + ", start=" + committedBefore + ", finish=" + model.committedEnd(),
                    null);
        }
        if (model.leadersSeen() > 1) {
            cluster.oracle().sometimes().reached("read barrier after a leader change");
        }
        return offset;
    }

    private void checkFailure(Throwable failure) {
        boolean timedOut = failure instanceof TidemarkException known
                && (known.reason() == ErrorCode.REQUEST_TIMED_OUT || known.reason() == ErrorCode.NOT_ENOUGH_REPLICAS);
        if (!timedOut && !client.isDead()) {
            fail("a read barrier failed before its timeout: " + failure.getMessage(), failure);
        }
    }

    /** A future would swallow the exception. */
    private void fail(String text, @Nullable Throwable cause) {
        cluster.oracle()
                .failLater(cause == null ? new SimViolation("I-22", text) : new SimViolation("I-22", text, cause));
    }
}
