package io.tidemark.coordination.postgres;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Version;
import java.security.SecureRandom;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The statements of one client. Each one is a transaction of its own, and names the latest revision that the client has
 * seen, so that the server rejects it if it has lost that revision. Thread-safe.
 */
final class Store {
    /**
     * The parameter for the cluster's name. It makes the tables count as missing while a dump is being restored, which
     * adds the primary keys after the rows.
     */
    private static final String CLUSTER = "CASE WHEN ARRAY[' tidemark_keys_pkey', ' tidemark_sessions_pkey',"
            + " ' tidemark_history_pkey']::regclass[] IS NOT NULL THEN ? END";

    private static final String HEAD = " FROM tidemark_head(" + CLUSTER + ", ?, ?) h LEFT JOIN ";
    private static final String ROWS = "SELECT h.*, k.key, k.value, k.created, k.modified, k.token, k.session" + HEAD;
    private static final String KEYS = ROWS + "(SELECT * FROM tidemark_keys WHERE cluster = ? AND %s) k ON true";
    private static final String CHANGES = ROWS + "tidemark_changes(?, ?, ?::text[]) k ON true";

    private static final String SESSIONS = "SELECT h.*, extract(epoch FROM pg_postmaster_start_time())::text, s.id,"
            + " s.token, s.remaining_ms, abs(extract(epoch FROM now() - s.renewed)) * 1000 > s.remaining_ms,"
            + " extract(epoch FROM s.renewed)::text, " + LocalSessions.ORIGIN + HEAD
            + "(SELECT * FROM tidemark_sessions WHERE cluster = ?) s ON true";

    private static final String WRITE = "CALL tidemark_write(?, " + CLUSTER + ", ?, ?, %s, ?::int[], ?::text[],"
            + " ?::text[], ?::bytea[], ?::bigint[], ?::bigint[], ?::bigint[], NULL)";
    private static final String WRITE_KEYS = WRITE.formatted("?");
    private static final String WRITE_SESSIONS = WRITE.formatted("? + (" + LocalSessions.ORIGIN + " << 32)");

    private final Location location;
    private final Consumer<CoordinationException> onLostCommits;
    private final SecureRandom random = new SecureRandom();
    private final LocalSessions local = new LocalSessions();

    /** Changed under the lock of this object. */
    private volatile Position seen = new Position(0, 0, 0);

    private volatile boolean hasSeenTables;

    /** A revision. The epoch counts how often the client has found that the database has lost commits. */
    private record Position(int epoch, long revision, long token) {}

    /** The result of a read. The history has every revision above {@code pruned}. */
    static final class Rows {
        final List<Change> changes = new ArrayList<>();
        int epoch;
        long revision;
        long pruned;

        Listing listing() {
            return new Listing(
                    revision,
                    changes.stream().map(put -> ((Change.Put) put).entry()).toList());
        }
    }

    /** The sessions of the cluster, on the server that started at the time {@code server}. */
    static final class Sessions {
        final List<SilentSessions.Row> rows = new ArrayList<>();
        String server = "";
        long revision;
    }

    /**
     * The result of one transaction.
     *
     * @param kind COMMITTED, EXPIRED or the name of a {@code TxnResult.Kind}
     * @param number the revision if it committed, and otherwise the index of an operation
     */
    record Outcome(String kind, long number, long token) {
        boolean isCommitted() {
            return kind.equals("COMMITTED");
        }
    }

    Store(Location location, Consumer<CoordinationException> onLostCommits) {
        this.location = location;
        this.onLostCommits = onLostCommits;
    }

    Location location() {
        return location;
    }

    int epoch() {
        return seen.epoch();
    }

    long newSessionId() {
        return random.nextLong(1, Long.MAX_VALUE);
    }

    Rows get(Link link, List<Key> keys) {
        String[] paths = keys.stream().map(location::path).toArray(String[]::new);
        return read(link, KEYS.formatted("key = ANY (?::text[])"), List.of(location.cluster(), paths));
    }

    Rows children(Link link, Key dir) {
        String path = location.path(dir);
        String sql = KEYS.formatted("key > ? AND key < ? AND strpos(substr(key, length(?) + 2), '/') = 0");
        return read(link, sql, List.of(location.cluster(), path + "/", path + "0", path));
    }

    Rows subtree(Link link, Key dir) {
        String path = location.path(dir);
        String sql = KEYS.formatted("key >= ? AND key < ? AND (key = ? OR key > ?)");
        return read(link, sql, List.of(location.cluster(), path, path + "0", path, path + "/"));
    }

    /** Reads the present state of the keys in some subtrees that have changed after a revision. */
    Rows changes(Link link, List<Key> dirs, long after) {
        String[] paths = dirs.stream().map(dir -> location.path(dir) + "/").toArray(String[]::new);
        return read(link, CHANGES, List.of(location.cluster(), after, paths));
    }

    private Rows read(Link link, String sql, List<?> parameters) {
        Rows rows = new Rows();
        Set<Long> unknownOwners = new HashSet<>();
        rows.epoch = select(link, sql, parameters, row -> {
            rows.revision = row.getLong(1);
            rows.pruned = row.getLong(3);
            String path = row.getString(4);
            if (path != null && path.length() > location.prefix().length()) {
                rows.changes.add(change(Key.of(path.substring(location.prefix().length())), row));
                long owner = row.getLong(9);
                if (owner != 0 && !local.contains(owner)) {
                    unknownOwners.add(owner);
                }
            }
        });
        if (!unknownOwners.isEmpty()) {
            sessions(link);
        }
        if (!unknownOwners.stream().allMatch(local::contains)) {
            throw new ConnectionLostException("the database was copied, restored or restarted, and has sessions that"
                    + " nobody has renewed since: cluster=" + location.cluster()
                    + "; they end when clients that may write have been connected for session.ttl.ms, so try again");
        }
        return rows;
    }

    private static Change change(Key key, ResultSet row) throws SQLException {
        byte[] value = row.getBytes(5);
        if (value == null) {
            return new Change.Deleted(key, row.getLong(7));
        }
        long owner = row.getLong(9);
        Version version = new Version(row.getLong(6), row.getLong(7), row.getLong(8));
        return new Change.Put(
                new Entry(key, value, version, owner == 0 ? OptionalLong.empty() : OptionalLong.of(owner)));
    }

    Sessions sessions(Link link) {
        Sessions found = new Sessions();
        List<LocalSessions.Row> origins = new ArrayList<>();
        select(link, SESSIONS, List.of(location.cluster()), row -> {
            found.revision = row.getLong(1);
            found.server = row.getString(4);
            if (row.getLong(5) != 0) {
                found.rows.add(
                        new SilentSessions.Row(row.getLong(5), row.getLong(6), row.getLong(7), row.getBoolean(8)));
                long origin = row.getLong(10);
                origins.add(new LocalSessions.Row(
                        row.getLong(5), origin, row.getString(9), row.getLong(6) >> 32 == origin));
            }
        });
        local.observe(origins);
        return found;
    }

    private int select(Link link, String sql, List<?> parameters, Link.RowReader reader) {
        Position from = seen;
        List<Object> all = new ArrayList<>(List.of(location.cluster(), from.revision(), from.token()));
        all.addAll(parameters);
        run(link, from, sql, all, reader);
        return from.epoch();
    }

    /** Applies transactions with one commit, and returns their outcomes. */
    List<Outcome> write(Link link, List<List<Operation>> transactions) {
        List<Operation> all = new ArrayList<>();
        int[] ends = new int[transactions.size()];
        for (int i = 0; i < ends.length; i++) {
            all.addAll(transactions.get(i));
            ends[i] = all.size();
        }
        boolean hasOrigin = all.stream().allMatch(Operation::isSignOfLife);
        long token = random.nextLong(hasOrigin ? Integer.MAX_VALUE : Long.MAX_VALUE / 2);
        Position from = seen;
        List<Object> parameters = List.of(
                location.schema(),
                location.cluster(),
                from.revision(),
                from.token(),
                token,
                ends,
                all.stream().map(Operation::kind).toArray(String[]::new),
                all.stream().map(Operation::path).toArray(String[]::new),
                all.stream().map(Operation::value).toArray(byte[][]::new),
                all.stream().mapToLong(Operation::token).toArray(),
                all.stream().mapToLong(Operation::session).toArray(),
                all.stream().mapToLong(Operation::millis).toArray());
        List<Outcome> outcomes = new ArrayList<>();
        run(link, from, hasOrigin ? WRITE_SESSIONS : WRITE_KEYS, parameters, row -> {
            for (String result : (String[]) row.getArray(3).getArray()) {
                String[] parts = result.split(" ", 2);
                outcomes.add(new Outcome(parts[0], Long.parseLong(parts[1]), token + outcomes.size() + 1));
            }
        });
        return outcomes;
    }

    /** Runs a statement whose rows begin with the latest revision and its token. */
    private void run(Link link, Position from, String sql, List<?> parameters, Link.RowReader reader) {
        boolean hadTables = hasSeenTables;
        try {
            link.query(location.qualify(sql), parameters, row -> {
                if (row.isFirst()) {
                    advance(new Position(from.epoch(), row.getLong(1), row.getLong(2)));
                }
                reader.read(row);
            });
            hasSeenTables = true;
        } catch (CoordinationException failure) {
            String state = SqlErrors.state(failure);
            if (state.equals(SqlErrors.LOST_COMMITS)) {
                throw lostCommits(from);
            }
            if (!SqlErrors.MISSING.contains(state)) {
                throw failure;
            }
            if (hadTables) {
                // Creating them would disturb a restore that is in progress.
                throw new CoordinationException(
                        "the tidemark tables have disappeared from PostgreSQL; finish restoring them, or run"
                                + " `tidemark metadata rebuild --live --to URI --cluster-id ID` with the id in a"
                                + " broker's meta.properties",
                        failure);
            }
            throw Tables.create(link, location.schema(), failure);
        }
    }

    private synchronized void advance(Position next) {
        if (next.epoch() == seen.epoch() && next.revision() > seen.revision()) {
            seen = next;
        }
    }

    private synchronized CoordinationException lostCommits(Position missing) {
        CoordinationException failure = new ConnectionLostException("PostgreSQL has lost commits: cluster="
                + location.cluster() + ", missingRevision=" + missing.revision()
                + "; it was restored, or a standby was promoted that lacked them");
        if (missing.epoch() == seen.epoch()) {
            // First, so that no session is renewed on the older data.
            onLostCommits.accept(failure);
            seen = new Position(missing.epoch() + 1, 0, 0);
        }
        return failure;
    }
}
