package io.tidemark.coordination.postgres;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Finds the sessions that are no longer renewed, by the monotonic clock of this client alone. A session's owner counts
 * its TTL from before its last renewal, and this class counts from after it, so the owner always gives up first. Not
 * thread-safe.
 */
final class SilentSessions {
    /** Time in which this client could not read does not count, because the owners probably could not renew either. */
    private static final long STEP_NS_MAX = TimeUnit.SECONDS.toNanos(1);

    /** Saves progress, so that commands that run for less than a TTL still end a session together. */
    private static final long REPORT_MS = 5_000;

    private Map<Row, Long> silentNs = Map.of();
    private String server = "";
    private long lastNs;

    /** A stored session. It is overdue if the database's clock says so, which may be wrong. */
    record Row(long id, long token, long remainingMs, boolean isOverdue) {
        private Row withoutHint() {
            return new Row(id, token, remainingMs, false);
        }
    }

    /** Takes the rows that were received at {@code nowNs}, and returns the reports that are due. */
    List<Operation> observe(String fromServer, List<Row> rows, long nowNs) {
        Map<Row, Long> before = fromServer.equals(server) ? silentNs : Map.of();
        Map<Row, Long> after = new HashMap<>();
        List<Operation> reports = new ArrayList<>();
        for (Row row : rows) {
            Long earlierNs = before.get(row.withoutHint());
            long totalNs = earlierNs == null ? 0 : earlierNs + Math.min(nowNs - lastNs, STEP_NS_MAX);
            long totalMs = TimeUnit.NANOSECONDS.toMillis(totalNs);
            after.put(row.withoutHint(), totalNs);
            if (totalMs >= row.remainingMs() || (row.isOverdue() && totalMs >= REPORT_MS)) {
                reports.add(Operation.silent(row.id(), row.token(), totalMs));
            }
        }
        silentNs = after;
        server = fromServer;
        lastNs = nowNs;
        return reports;
    }

    /** Gives every session its time again, after an outage. */
    void reset() {
        silentNs = Map.of();
    }
}
