package io.tidemark.coordination.postgres;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells the sessions whose owners use this database from those that a copy has brought along. The keys of the latter
 * have the addresses of the original's brokers, so no read may return them.
 *
 * <p>A session is local if its token has this database's {@link #ORIGIN}, or if this client has seen a renewal, which
 * is the only evidence for an owner without a token, such as an outdated broker that others must wait for. It stays
 * local for this client, also after a failover. Other sessions still get their whole TTL, because a promoted standby is
 * a copy too, and their owners may yet arrive. Thread-safe.
 */
final class LocalSessions {
    /** SQL for 30 bits that differ for another server process, database or table. A token has 32 more below them. */
    static final String ORIGIN = "(hashtext(concat(extract(epoch FROM pg_postmaster_start_time()), current_database(),"
            + " ' tidemark_sessions'::regclass::oid))::bigint & 1073741823)";

    private Map<Long, Row> rows = Map.of();

    /** A stored session, as read from the database that has this origin. */
    record Row(long id, long origin, String renewed, boolean isLocal) {}

    /** Takes all sessions of the cluster. */
    synchronized void observe(List<Row> found) {
        Map<Long, Row> next = new HashMap<>();
        for (Row row : found) {
            Row before = rows.getOrDefault(row.id(), row);
            boolean wasRenewed =
                    before.origin() == row.origin() && !before.renewed().equals(row.renewed());
            boolean isLocal = row.isLocal() || before.isLocal() || wasRenewed;
            next.put(row.id(), new Row(row.id(), row.origin(), row.renewed(), isLocal));
        }
        rows = next;
    }

    synchronized boolean contains(long id) {
        Row row = rows.get(id);
        return row != null && row.isLocal();
    }
}
