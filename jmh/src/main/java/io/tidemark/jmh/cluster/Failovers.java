package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.RunningCluster.TopicSender;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Kills a broker, and measures the {@code ms} until each partition has acknowledged a record. For a restart, the
 * broker starts again at once. All samples of a load use one topic, and the first also has its {@code create-ms}.
 */
final class Failovers {
    private final Site site;
    private final RunningCluster cluster;
    private final Map<Load, TopicSender> senders = new HashMap<>();
    private @Nullable TopicSender failedOver;

    Failovers(Site site, RunningCluster cluster) {
        this.site = site;
        this.cluster = cluster;
    }

    Map<String, Double> sample(Load load) throws Exception {
        Map<String, Double> metrics = new HashMap<>();
        TopicSender sender = senders.get(load);
        if (sender == null) {
            long openedNs = System.nanoTime();
            sender = (TopicSender) cluster.open(load, () -> {});
            metrics.put("create-ms", (System.nanoTime() - openedNs) / 1e6);
            senders.put(load, sender);
        }
        long startNs = System.nanoTime();
        site.kill(Site.KILLED);
        if (load.pace() == Load.Pace.RESTART) {
            site.restart(Site.KILLED);
        } else {
            failedOver = sender;
        }
        sender.sendToEachPartition();
        metrics.put("ms", (System.nanoTime() - startNs) / 1e6);
        return metrics;
    }

    /** After a failover, restarts the broker and gives it its partitions back. Only a further sample needs that. */
    void restore() throws Exception {
        TopicSender sender = failedOver;
        if (sender != null) {
            failedOver = null;
            site.restart(Site.KILLED);
            Startup.await("a full ISR", sender::hasFullIsr);
            Startup.await("the preferred leaders", sender::electPreferred);
            sender.sendToEachPartition();
        }
    }
}
