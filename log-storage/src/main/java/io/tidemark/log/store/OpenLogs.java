package io.tidemark.log.store;

import io.tidemark.log.Log;
import io.tidemark.log.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The open logs of a store. The list is cached, so that maintenance does not allocate. Thread-safe. */
public final class OpenLogs {
    private final Map<TopicPartition, Log> logs = new ConcurrentHashMap<>();
    private volatile @Nullable List<Log> all;

    public OpenLogs() {}

    /**
     * Finds a log.
     *
     * @return null if it is not open
     */
    public @Nullable Log get(TopicPartition partition) {
        return logs.get(partition);
    }

    public synchronized void add(Log log) {
        logs.put(log.partition(), log);
        all = null;
    }

    /** Removes a log; another one of the same name stays. */
    public synchronized void remove(Log log) {
        if (logs.remove(log.partition(), log)) {
            all = null;
        }
    }

    public List<Log> all() {
        final List<Log> known = all;
        return known == null ? list() : known;
    }

    private synchronized List<Log> list() {
        final List<Log> made = List.copyOf(logs.values());
        all = made;
        return made;
    }
}
