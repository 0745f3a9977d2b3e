package io.tidemark.log.store;

import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the number of mapped active segments by parking the least recently written. Maintenance enforces the limit, so
 * it can be exceeded briefly. An owner thread completes pending requests before it opens another writer.
 *
 * <p>Parking and reopening cost an fsync and a mapping, far more than an append. Recently written logs may therefore
 * exceed {@code writersMax} while the process has resources to spare.
 */
public final class OpenWriters {
    private static final int AT_ONCE_MAX = 256;
    private static final long IDLE_MS = 5 * 60_000;

    private final int writersMax;
    private final int activeWritersMax;
    private final FileSystem fileSystem;
    private final Set<OpenLog> due = ConcurrentHashMap.newKeySet();
    private volatile boolean mayExceedLimit;

    public OpenWriters(LogStoreConfig config, FileSystem fileSystem) {
        this.writersMax = config.writersMax();
        this.activeWritersMax = config.activeWritersMax();
        this.fileSystem = fileSystem;
    }

    /** Whether a writer was opened since the last {@link #park}, or that call found too many. */
    boolean mayExceedLimit() {
        return mayExceedLimit;
    }

    private int excess(List<OpenLog> logs, boolean isDiskLow, long nowMs) {
        if (logs.size() <= writersMax) {
            return 0;
        }
        int count = 0;
        int active = 0;
        for (int i = 0; i < logs.size(); i++) {
            final OpenLog log = logs.get(i);
            if (log.active().writer() != null) {
                count++;
                if (log.retention().isWrittenSince(nowMs - IDLE_MS)) {
                    active++;
                }
            }
        }
        // Parking also frees preallocated disk space.
        if (active <= writersMax || isDiskLow) {
            return count - writersMax;
        }
        final long allowed = Math.min(Math.min(active, activeWritersMax), (long) count + fileSystem.spareMappedFiles());
        return count - (int) Math.max(writersMax, allowed);
    }

    /** Parks the writers above the limit. Maintenance thread only; blocks on fsync. */
    int park(List<OpenLog> logs, boolean isDiskLow, long nowMs) {
        mayExceedLimit = false;
        final int excess = excess(logs, isDiskLow, nowMs);
        if (excess <= 0) {
            return 0;
        }
        mayExceedLimit = true;
        final List<OpenLog> open = new ArrayList<>();
        for (final OpenLog log : logs) {
            if (log.active().writer() != null
                    && !log.isFailed()
                    && !log.active().hasRequests()) {
                open.add(log);
            }
        }
        open.sort(Comparator.comparingLong(log -> log.retention().changedMs()));
        int work = 0;
        final int asked = Math.min(open.size(), Math.min(AT_ONCE_MAX, excess));
        for (int i = 0; i < asked; i++) {
            work += park(open.get(i));
        }
        return work;
    }

    /** Parks the shared logs that were last written before a time. Maintenance thread only; blocks on fsync. */
    int parkIdle(List<OpenLog> logs, long beforeMs) {
        int work = 0;
        for (int i = 0; i < logs.size() && work < AT_ONCE_MAX; i++) {
            final OpenLog log = logs.get(i);
            if (log.isShared()
                    && log.active().isWriting()
                    && !log.isFailed()
                    && !log.retention().isWrittenSince(beforeMs)) {
                work += park(log);
            }
        }
        return work;
    }

    private static int park(OpenLog log) {
        try {
            return log.park();
        } catch (final StorageException | IllegalStateException e) {
            // The log failed or was closed, which its next use reports.
            return 0;
        }
    }

    void due(OpenLog log) {
        due.add(log);
    }

    /** Runs the pending owner work of the caller's logs before it opens a writer. */
    void doDueWork() {
        mayExceedLimit = true;
        for (final Iterator<OpenLog> all = due.iterator(); all.hasNext(); ) {
            final OpenLog log = all.next();
            final boolean isOurs = log.active().hasRequests() && log.ownership().isOwnedByCaller();
            if (isOurs || !log.active().hasRequests()) {
                all.remove();
            }
            if (isOurs) {
                try {
                    log.writes().doDueWork();
                } catch (final StorageException | IllegalStateException e) {
                    // That log has failed or was closed; the one that is appended to has not.
                }
            }
        }
    }

    void closed(OpenLog log) {
        due.remove(log);
    }
}
