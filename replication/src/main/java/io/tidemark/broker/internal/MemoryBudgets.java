package io.tidemark.broker.internal;

import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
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

    void addTo(SnapshotBuilder snapshot) {
        for (Budget budget : budgets) {
            snapshot.add(MetricName.MEMORY_USED_BYTES, budget.usedBytes.getAsLong(), budget.name);
            snapshot.add(MetricName.MEMORY_LIMIT_BYTES, budget.limitBytes, budget.name);
            snapshot.add(MetricName.MEMORY_REJECTIONS, budget.rejections.getAsLong(), budget.name);
        }
    }
}
