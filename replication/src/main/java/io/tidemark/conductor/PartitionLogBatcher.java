package io.tidemark.conductor;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.slf4j.event.Level;

/** Delays log lines about partitions briefly, and merges those with the same event and reason into one. */
final class PartitionLogBatcher {
    private static final long DELAY_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long BACKOFF_MAX_NS = TimeUnit.SECONDS.toNanos(30);
    private static final int NAMES_MAX = 5;

    private final BiConsumer<Level, String> output;
    private final List<Line> pending = new ArrayList<>();
    private long backoffNs = DELAY_NS;
    private long dueNs;
    private long nowNs;

    private record Line(Level level, String event, String partition, String detail, Supplier<String> reason) {}

    private record Group(Level level, String event, String reason) {}

    PartitionLogBatcher(BiConsumer<Level, String> output) {
        this.output = output;
    }

    /** Queues "event partition detail: reason". A merged line shows the detail of its first partition. */
    void add(Level level, String event, String partition, String detail, Supplier<String> reason) {
        queue(new Line(level, event, partition, detail, reason), DELAY_NS);
    }

    /** Queues an INFO line whose delay doubles with each batch, because replicas can catch up one by one. */
    void addWithBackoff(String event, String partition, String detail, String reason) {
        boolean isFirst = pending.isEmpty();
        if (isFirst && nowNs - dueNs > BACKOFF_MAX_NS) {
            resetBackoff();
        }
        queue(new Line(Level.INFO, event, partition, detail, () -> reason), backoffNs);
        if (isFirst) {
            backoffNs = Math.min(2 * backoffNs, BACKOFF_MAX_NS);
        }
    }

    void resetBackoff() {
        backoffNs = DELAY_NS;
    }

    private void queue(Line line, long delayNs) {
        if (pending.isEmpty() || dueNs - nowNs > delayNs) {
            dueNs = nowNs + delayNs;
        }
        pending.add(line);
    }

    void tick(long now) {
        nowNs = now;
        if (!pending.isEmpty() && dueNs - now <= 0) {
            flush();
        }
    }

    void flush() {
        Map<Group, Map<String, String>> groups = new LinkedHashMap<>();
        for (Line line : pending) {
            Group group = new Group(line.level, line.event, line.reason.get());
            if (groups.getOrDefault(group, Map.of()).containsKey(line.partition)) {
                // Keeps the order when a replica leaves, joins and leaves again.
                groups.forEach(this::write);
                groups.clear();
            }
            groups.computeIfAbsent(group, key -> new LinkedHashMap<>()).put(line.partition, line.detail);
        }
        pending.clear();
        groups.forEach(this::write);
    }

    private void write(Group group, Map<String, String> details) {
        List<String> names = List.copyOf(details.keySet());
        String others = names.size() == 1
                ? ""
                : " (and " + (names.size() - 1) + " more: "
                        + String.join(", ", names.subList(1, Math.min(names.size(), NAMES_MAX)))
                        + (names.size() > NAMES_MAX ? ", ...)" : ")");
        String first = names.get(0);
        output.accept(group.level, group.event + " " + first + details.get(first) + others + ": " + group.reason);
    }
}
