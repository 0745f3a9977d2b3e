package io.tidemark.broker.internal;

import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.transport.ConnectionQuota;
import io.tidemark.transport.InboundLimits;
import io.tidemark.transport.ReplyMemory;
import io.tidemark.transport.RequestMemory;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/** The budgets whose use a broker reports. Thread-safe, as the suppliers must be. */
public final class MemoryBudgets {
    private record Budget(String name, long limitBytes, LongSupplier usedBytes, LongSupplier rejections) {}

    private final List<Budget> budgets = new CopyOnWriteArrayList<>();

    /** Adds a budget, or a part of one: the values of one share are summed. */
    public void add(MemoryShare share, long limitBytes, LongSupplier usedBytes, LongSupplier rejections) {
        budgets.add(new Budget(share.name().toLowerCase(Locale.ROOT), limitBytes, usedBytes, rejections));
    }

    /** Adds the budgets of connections, requests and replies. */
    public void addInbound(InboundLimits limits, long bytesPerConnection) {
        ConnectionQuota clients = limits.clients();
        add(
                MemoryShare.CONNECTIONS,
                clients.max() * bytesPerConnection,
                () -> clients.count() * bytesPerConnection,
                clients::rejections);
        RequestMemory requests = limits.clientMemory();
        add(MemoryShare.REQUESTS, requests.limitBytes(), requests::usedBytes, requests::delays);
        RequestMemory ofBrokers = limits.brokerMemory();
        add(MemoryShare.BROKER_REQUESTS, ofBrokers.limitBytes(), ofBrokers::usedBytes, ofBrokers::delays);
        ReplyMemory replies = limits.replyMemory();
        add(MemoryShare.REPLIES, replies.limitBytes(), replies::usedBytes, replies::rejections);
    }

    void addTo(SnapshotBuilder snapshot) {
        for (Budget budget : budgets) {
            snapshot.add(MetricName.MEMORY_USED_BYTES, budget.usedBytes.getAsLong(), budget.name);
            snapshot.add(MetricName.MEMORY_LIMIT_BYTES, budget.limitBytes, budget.name);
            snapshot.add(MetricName.MEMORY_REJECTIONS, budget.rejections.getAsLong(), budget.name);
        }
    }
}
