package io.tidemark.log.store;

import io.tidemark.log.Log;
import io.tidemark.log.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The open logs of a store. The list of all is made when one comes or goes and somebody asks, not for each cycle of the
 * maintenance, which makes no garbage so. Any thread.
 */
public final class OpenLogs {
    private final Map<TopicPartition, Log> logs = new ConcurrentHashMap<>();
    private volatile @Nullable List<Log> all;

    /** No logs. */
    public OpenLogs() {}

    /**
     * Finds a log.
     *
     * @param partition names it
     * @return null if it is not open
     */
    public @Nullable Log get(TopicPartition partition) {
        return logs.get(partition);
    }

    /**
     * Adds a log.
     *
     * @param log that was opened
     */
    public synchronized void add(Log log) {
        logs.put(log.partition(), log);
        all = null;
    }

    /**
     * Removes a log; another one of the same name stays.
     *
     * @param log that was closed
     */
    public synchronized void remove(Log log) {
        if (logs.remove(log.partition(), log)) {
            all = null;
        }
    }

    /**
     * The logs that are open now.
     *
     * @return an unmodifiable list that does not change, in no order
     */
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
