package io.tidemark.log.store;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.core.OpenLog;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The open logs of a store. The list is cached, so that maintenance does not allocate. Thread-safe. */
public final class OpenLogs {
    private final Map<TopicPartition, OpenLog> logs = new ConcurrentHashMap<>();
    private volatile @Nullable List<OpenLog> all;

    public OpenLogs() {}

    /**
     * Finds a log.
     *
     * @return null if it is not open
     */
    public @Nullable OpenLog get(TopicPartition partition) {
        return logs.get(partition);
    }

    public synchronized void add(OpenLog log) {
        logs.put(log.partition(), log);
        all = null;
    }

    /** Removes a log; another one of the same name stays. */
    public synchronized void remove(OpenLog log) {
        if (logs.remove(log.partition(), log)) {
            all = null;
        }
    }

    public List<OpenLog> all() {
        final List<OpenLog> known = all;
        return known == null ? list() : known;
    }

    private synchronized List<OpenLog> list() {
        final List<OpenLog> made = List.copyOf(logs.values());
        all = made;
        return made;
    }
}
