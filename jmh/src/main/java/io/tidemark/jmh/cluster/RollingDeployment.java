package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.RunningCluster.Instance;
import io.tidemark.jmh.cluster.RunningCluster.TopicSender;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;

/**
 * Replaces five instances of a listener, one after the other. Besides the {@link DeliveryGaps}, it reports the
 * {@code ms} of the deployment, and as {@code slow-rebalances} how many of the ten began during a slow handler.
 */
final class RollingDeployment {
    private static final int INSTANCES = 5;
    private static final int RECORDS_PER_SLOW = 100;
    private static final Duration SLOW = Duration.ofSeconds(5);
    private static final Duration SEND_INTERVAL = Duration.ofMillis(40);
    private static final Duration BETWEEN_STEPS = Duration.ofMillis(500);

    private final TopicSender topic;
    private final int partitions;
    private final DeliveryGaps gaps;
    private final Map<Integer, Instance> running = new HashMap<>();
    private volatile boolean isSending = true;

    RollingDeployment(RunningCluster cluster, Load load) throws Exception {
        topic = (TopicSender) cluster.open(load, () -> {});
        partitions = load.partitions();
        gaps = new DeliveryGaps(partitions);
    }

    Map<String, Double> sample(int seed) throws Exception {
        for (int id = 0; id < INSTANCES; id++) {
            start(id);
        }
        settle();
        FutureTask<?> sender = new FutureTask<>(() -> send(new SplittableRandom(seed)));
        new Thread(sender, "sender").start();
        Startup.parkUntil(System.nanoTime() + BETWEEN_STEPS.toNanos());

        long startNs = System.nanoTime();
        List<Long> rebalancesNs = new ArrayList<>();
        for (int id = 0; id < INSTANCES; id++) {
            Objects.requireNonNull(running.remove(id)).stop().run();
            rebalancesNs.add(System.nanoTime());
            settle();
            start(INSTANCES + id);
            rebalancesNs.add(System.nanoTime());
            settle();
        }
        double ms = (System.nanoTime() - startNs) / 1e6;

        isSending = false;
        sender.get();
        Startup.await("the delivery of every record", gaps::isAllDelivered);
        running.values().forEach(instance -> instance.stop().run());
        topic.finish();
        Map<String, Double> metrics = new HashMap<>(gaps.metrics());
        metrics.put("ms", ms);
        long slowRebalances = rebalancesNs.stream().filter(gaps::hadSlowHandler).count();
        metrics.put("slow-rebalances", (double) slowRebalances);
        return metrics;
    }

    private void start(int id) {
        running.put(id, topic.listen((partition, offset) -> {
            long nowNs = System.nanoTime();
            // Opening the topic has sent the record at offset 0.
            if (offset > 0 && gaps.onDelivery(id, partition, Math.toIntExact(offset - 1), nowNs)) {
                Startup.parkUntil(nowNs + SLOW.toNanos());
                gaps.onSlowHandler(id, nowNs, System.nanoTime());
            }
        }));
    }

    /** If rebalances overlapped, a partition could move to a busy instance and back without being seen there. */
    private void settle() {
        Map<Integer, Integer> owners = new HashMap<>();
        Startup.await("the group to settle", () -> {
            owners.clear();
            running.forEach((id, instance) -> {
                Collection<Integer> owned = instance.partitions().get();
                if (Math.abs(owned.size() - (double) partitions / running.size()) < 1) {
                    owned.forEach(partition -> owners.put(partition, id));
                }
            });
            return owners.size() == partitions;
        });
        owners.forEach((partition, id) -> gaps.onOwner(id, partition, System.nanoTime()));
        Startup.parkUntil(System.nanoTime() + BETWEEN_STEPS.toNanos());
    }

    private boolean send(SplittableRandom random) throws Exception {
        long startNs = System.nanoTime();
        int slow = 0;
        for (int sent = 0; isSending; sent++) {
            if (sent % RECORDS_PER_SLOW == 0) {
                slow = sent + random.nextInt(RECORDS_PER_SLOW);
            }
            Startup.parkUntil(startNs + sent * SEND_INTERVAL.toNanos());
            int partition = random.nextInt(partitions);
            gaps.onSend(partition, sent == slow, System.nanoTime());
            topic.sendTo(partition);
        }
        return true;
    }
}
