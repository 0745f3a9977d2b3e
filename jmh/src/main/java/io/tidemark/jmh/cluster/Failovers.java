package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.RunningCluster.TopicSender;
import java.util.HashMap;
import java.util.Map;

/**
 * Kills a broker, and measures the {@code ms} until each partition has acknowledged a record. It then restarts the
 * broker and gives it its partitions back. All samples of a load use one topic.
 */
final class Failovers {
    /** Kafka's controller runs in broker 0. */
    private static final int KILLED = 1;

    private final Site site;
    private final RunningCluster cluster;
    private final Map<Load, TopicSender> senders = new HashMap<>();

    Failovers(Site site, RunningCluster cluster) {
        this.site = site;
        this.cluster = cluster;
    }

    Map<String, Double> sample(Load load) throws Exception {
        TopicSender sender = senders.get(load);
        if (sender == null) {
            sender = (TopicSender) cluster.open(load, () -> {});
            senders.put(load, sender);
        }
        long startNs = System.nanoTime();
        site.kill(KILLED);
        sender.sendToEachPartition();
        double ms = (System.nanoTime() - startNs) / 1e6;
        site.restart(KILLED);
        Startup.await("a full ISR", sender::hasFullIsr);
        Startup.await("the preferred leaders", sender::electPreferred);
        sender.sendToEachPartition();
        return Map.of("ms", ms);
    }
}
