package io.tidemark.client.internal.consumer;

import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ReadFrom;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.text.LogText;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the problems of a {@link Fetcher} that no poll reports. Client thread only. */
final class FetchWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(FetchWarnings.class);
    private static final String NO_REPLY = "no reply";
    private static final long STALLED_NS = 5_000_000_000L;
    private static final long WARN_NS = 10_000_000_000L;

    private final ClientAgent.Context context;
    private long warnAtNs;
    private String lastFailure = NO_REPLY;

    FetchWarnings(ConsumerConfig config, ClientAgent.Context context) {
        this.context = context;
        this.warnAtNs = context.clock().nanoTime();
        if (config.clientRack() != null && config.readFrom() != ReadFrom.NEAREST) {
            LOG.warn(
                    "the consumer has a rack but reads from leaders: clientRack={}; set read.from=nearest",
                    LogText.escape(config.clientRack()));
        }
    }

    void onFailure(String text) {
        lastFailure = text;
    }

    void warnIfStalled(List<AssignedPartition> partitions, long maxWaitNs, long nowNs) {
        if (!Deadlines.passed(nowNs, warnAtNs)) {
            return;
        }
        final List<AssignedPartition> stalled = partitions.stream()
                .filter(partition ->
                        partition.fetch.stalledNs(nowNs, maxWaitNs) >= Math.min(STALLED_NS, context.requestTimeoutNs()))
                .toList();
        if (!stalled.isEmpty()) {
            warnAtNs = Deadlines.after(nowNs, WARN_NS);
            final AssignedPartition first = stalled.get(0);
            LOG.warn(
                    "the consumer cannot read and keeps trying: topic={}, partition={}, stalledPartitions={},"
                            + " stalledMs={}, lastFailure={}; check that brokers are running and reachable{}",
                    first.topic(),
                    first.partition(),
                    stalled.size(),
                    TimeUnit.NANOSECONDS.toMillis(first.fetch.stalledNs(nowNs, 0)),
                    first.fetch.wantsCommittedOffset()
                            ? "the committed offset is not available"
                            : LogText.escape(lastFailure),
                    context.metadata().view().offlineClause(first.topic(), first.partition())
                            + LogText.escape(context.agent().cluster().warning()));
            lastFailure = NO_REPLY;
        }
    }
}
