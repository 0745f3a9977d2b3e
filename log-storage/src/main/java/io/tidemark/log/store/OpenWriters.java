package io.tidemark.log.store;

import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import io.tidemark.log.core.LogMaintenance;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the number of mapped active segments by parking the least recently written. Maintenance enforces the limit, so
 * it can be exceeded briefly. An owner thread completes pending requests before it opens another writer.
 */
public final class OpenWriters {
    private static final int AT_ONCE_MAX = 256;

    private final int writersMax;
    private final Set<Log> due = ConcurrentHashMap.newKeySet();

    public OpenWriters(int writersMax) {
        this.writersMax = writersMax;
    }

    /** Parks the writers above the limit. Maintenance thread only; blocks on fsync. */
    int park(List<Log> logs) {
        int count = 0;
        for (int i = 0; i < logs.size(); i++) {
            if (LogMaintenance.of(logs.get(i)).hasWriter()) {
                count++;
            }
        }
        if (count <= writersMax) {
            return 0;
        }
        final List<Log> open = new ArrayList<>(count);
        for (final Log log : logs) {
            if (LogMaintenance.of(log).hasWriter() && !log.isFailed() && !log.hasOwnerWork()) {
                open.add(log);
            }
        }
        open.sort(Comparator.comparingLong(log -> LogMaintenance.of(log).changedMs()));
        int work = 0;
        final int asked = Math.min(open.size(), Math.min(AT_ONCE_MAX, count - writersMax));
        for (int i = 0; i < asked; i++) {
            try {
                work += LogMaintenance.of(open.get(i)).park();
            } catch (final StorageException | IllegalStateException e) {
                // The log failed or was closed, which its next use reports.
            }
        }
        return work;
    }

    void due(Log log) {
        due.add(log);
    }

    /** Does what is due for logs that the caller owns. */
    void doDueWork() {
        for (final Iterator<Log> all = due.iterator(); all.hasNext(); ) {
            final Log log = all.next();
            final boolean isOurs = log.hasOwnerWork() && LogMaintenance.of(log).isOwnedByCaller();
            if (isOurs || !log.hasOwnerWork()) {
                all.remove();
            }
            if (isOurs) {
                try {
                    log.doOwnerWork();
                } catch (final StorageException | IllegalStateException e) {
                    // That log has failed or was closed; the one that is appended to has not.
                }
            }
        }
    }

    void closed(Log log) {
        due.remove(log);
    }
}
