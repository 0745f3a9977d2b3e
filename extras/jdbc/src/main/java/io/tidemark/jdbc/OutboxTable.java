package io.tidemark.jdbc;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The relay's statements on {@code tidemark_outbox}. Applications insert a row for each record. The <i>relay</i>, one
 * instance in each cluster, finds the topics that have rows with {@link #survey}, reads a batch with {@link #read},
 * publishes it, and deletes its rows. It keeps no cursor, because row 1 can be committed after row 2 was published.
 *
 * <ul>
 *   <li>A row's {@linkplain Destination tag} is its first header, and says which cluster it is for. It is a cluster's
 *       id, or the <i>token</i> of an instance that had not reached its cluster when it inserted the row. A token
 *       starts with a slash.
 *   <li>The <i>head</i> of a topic is its first row for this cluster.
 *   <li>A row is <i>held</i> if its send has failed, and it waits for a retry. It also holds the later rows of its key,
 *       so that they stay in order. {@link Holds} keeps those ids in memory.
 *   <li>The {@linkplain ScanFloor floor} is an id up to which all rows are for other clusters. Reads start above it.
 *   <li>The <i>nonce</i> is a random number in each row. It tells the row from another that got the same id after a
 *       restore or a truncation of the table.
 * </ul>
 *
 * <table>
 * <caption>What a read does with a row</caption>
 * <tr><th>row</th><th>is returned</th><th>holds the later rows of its key</th></tr>
 * <tr><td>for this cluster</td><td>unless an earlier row holds it</td><td>no</td></tr>
 * <tr><td>for this cluster, and held</td><td>no</td><td>yes</td></tr>
 * <tr><td>for another cluster</td><td>no</td><td>no</td></tr>
 * <tr><td>with a token whose cluster is unknown</td><td>no, but the token is reported</td><td>yes</td></tr>
 * <tr><td>with such a token, which the relay has stopped waiting for</td><td>no</td><td>no</td></tr>
 * </table>
 *
 * <p>In the statements, {@link OutboxSql} replaces {@code :name} with the outbox's name, and {@code :cluster} with an
 * expression for the cluster of the row {@code r}, which gives the token while that cluster is unknown. The common
 * table {@code own} is {@link ScanFloor#OWN}. The table has two indexes: the primary key on the id, and the <i>topic
 * index</i> on name, topic and id. Its statistics are always stale, because it changes quickly between empty and very
 * large. Several conditions are therefore written so that only one index suits them. A simpler form returns the same
 * rows, but may scan the whole backlog for each batch.
 *
 * <p>Thread-safe. {@code docs/internals/outbox.md} has the whole design.
 */
final class OutboxTable {
    static final int ROWS_MAX = 2000;
    private static final int BATCH_BYTES = 1 << 20;
    /**
     * How many of a topic's candidates a read examines, in search of keys that are not held. It bounds the cost of a
     * read if a held key has a large backlog. Behind that many held rows, the topic's other keys wait too.
     */
    private static final int SCAN_ROWS_MAX = 100_000;

    private static final int TOPICS_MAX = 10_000;

    private static final String BYTES = "coalesce(length(key), 0) + coalesce(length(value), 0) + length(headers)";

    /**
     * Returns a line for each topic that has rows, with its head's id and age, which are null if it has no head. Each
     * line also has the outbox's row in {@code tidemark_outbox_group}, and names the database and its server. After
     * those of {@code own}, the parameter is the maximum number of lines.
     *
     * <p>The recursion steps through the topic index from one topic to the next, so 3 topics with a million rows cost a
     * few lookups, where {@code DISTINCT} would read every row. It starts with the empty name, which no topic has. That
     * line is returned too, so an empty outbox still gives the group's row.
     *
     * <p>An instance that does not know its cluster yet passes an empty id. It then takes the first row of any cluster
     * as the head, so that its status still shows for how long rows have waited. {@link #CANDIDATES} explains the
     * condition on the topic.
     */
    private static final String HEADS =
            "WITH RECURSIVE " + ScanFloor.OWN + """
            , topics AS (
                SELECT '' COLLATE "C" AS topic
                UNION ALL
                SELECT later.topic FROM topics, LATERAL (
                    SELECT topic FROM tidemark_outbox
                    WHERE name = :name AND topic > topics.topic ORDER BY topic, id LIMIT 1) later)
            SELECT cluster_id, suffix, current_database(), :server, topics.topic, head.id,
                (extract(epoch FROM clock_timestamp() - head.created_at) * 1000)::bigint
            FROM tidemark_outbox_group, (SELECT * FROM topics LIMIT ?) topics LEFT JOIN LATERAL (
                SELECT id, created_at FROM tidemark_outbox r
                WHERE name = :name AND (topic, id) > (topics.topic, (SELECT floor FROM own)) AND topic <= topics.topic
                    AND (SELECT cluster FROM own) IN ('', :cluster)
                ORDER BY topic, id LIMIT 1) head ON true
            WHERE name = :name""".replace(":server", RelayDatabase.SERVER);

    /**
     * Selects the first rows of the topic {@code wanted} that are for this cluster, or have a token that the relay
     * still waits for. Its parameters are the tokens to skip, and {@link #SCAN_ROWS_MAX}.
     *
     * <p>The two comparisons of the topic mean {@code topic = wanted AND id > floor}. With that equality, though, the
     * order would be by id alone, and the planner may walk the primary key through a million rows of other topics to
     * find one of this topic. Only the topic index suits this form.
     *
     * <p>{@code OFFSET 0} keeps the planner from moving the outer condition into the subquery, where it would compute a
     * row's cluster again for each mention. The limit comes after that condition, or 100,000 rows of another cluster
     * would use it up and hide this cluster's rows.
     */
    private static final String CANDIDATES = """
            SELECT * FROM (
                SELECT *, :cluster AS cluster FROM tidemark_outbox r
                WHERE name = :name AND (topic, id) > (wanted, (SELECT floor FROM own)) AND topic <= wanted
                ORDER BY topic, id OFFSET 0) r
            WHERE cluster = (SELECT cluster FROM own) OR (left(cluster, 1) = '/' AND cluster <> ALL (?::text[]))
            ORDER BY topic, id LIMIT ?""";

    /**
     * Like {@link #CANDIDATES}, but lets a row with a token hold the later rows of its key. It sorts all candidates, so
     * {@link #read} uses it only after it has met a token.
     *
     * <p>Row 1 has a token and the key k, and row 3 has the same key and is for this cluster. The instance that
     * inserted row 1 usually turns out to belong to this cluster, so row 3 must wait, or it would be published first.
     * Rows without a key have no order to keep. They need their own condition, because the window puts all null keys
     * into one partition.
     */
    private static final String CANDIDATES_PAST_TOKENS = """
            SELECT * FROM (
                SELECT *, bool_or(left(cluster, 1) = '/') OVER (PARTITION BY key ORDER BY id) AS is_behind
                FROM (%s) r) r
            WHERE left(cluster, 1) <> '/' AND (key IS NULL OR NOT is_behind)
            """.formatted(CANDIDATES);

    /**
     * Selects every token that can hold a row of a batch, so that the relay times its wait for each. After those of
     * {@code own}, its parameters are the topics and the two of the candidates.
     */
    private static final String TOKENS = """
            WITH %s SELECT DISTINCT cluster FROM unnest(?::text[]) wanted, LATERAL (%s) r
            WHERE left(cluster, 1) = '/'""".formatted(ScanFloor.OWN, CANDIDATES);

    /**
     * Selects a batch from the candidates of each topic. After those of {@code own}, its parameters are the held ids,
     * the topics, the two of the candidates, the number of rows for each topic, and {@link #BATCH_BYTES}.
     *
     * <p>If row 5 with the key k is held, the batch leaves out row 5 and the rows of k above 5 in that topic. A null
     * key equals nothing, so {@code id = r.id} is needed for a held row without a key, which holds only itself.
     * Without that test, the next batch would have the row again. Its rejected send would abort the transaction, so no
     * other row of that batch would be published either.
     *
     * <p>The keys are read from the table, so a hold ends when an operator deletes its row. No row has the id 0. It is
     * appended to the held ids because, for an empty array, the planner may walk the whole topic index instead of using
     * the primary key.
     *
     * <p>The limit on bytes counts only the rows before each row. The first row is therefore always in the batch, and
     * one of 15 MiB does not block the outbox. The batch is cut in the order of the ids, so no row passes an earlier
     * one of its key.
     */
    private static final String BATCH = """
            WITH %s, held AS MATERIALIZED (
                SELECT id, topic, key FROM tidemark_outbox WHERE id = ANY (?::bigint[] || 0::bigint))
            SELECT * FROM (
                SELECT free.*, sum(bytes) OVER (ORDER BY id) - bytes AS bytes_before
                FROM unnest(?::text[]) wanted, LATERAL (
                    SELECT *, %s AS bytes FROM (:candidates) r
                    WHERE NOT EXISTS (
                        SELECT FROM held WHERE topic = r.topic AND id <= r.id AND (key = r.key OR id = r.id))
                    ORDER BY topic, id LIMIT ?) free) batch
            WHERE bytes_before < ? ORDER BY id""".formatted(ScanFloor.OWN, BYTES);

    private static final String READ = BATCH.replace(":candidates", CANDIDATES);
    private static final String READ_PAST_TOKENS = BATCH.replace(":candidates", CANDIDATES_PAST_TOKENS);

    /**
     * Deletes rows by their ids and nonces. If the table was restored or truncated since the relay read row 1, a new
     * row may have that id, and a deletion by id alone would lose its record. {@code IS TRUE} makes the planner hash
     * the nonces, whatever its statistics say, so that it does not compare each of 2,000 rows with each of 2,000
     * nonces.
     */
    private static final String DELETE = """
            DELETE FROM tidemark_outbox
            WHERE id = ANY (?::bigint[]) AND (nonce IN (SELECT unnest(?::bigint[]))) IS TRUE""";

    /**
     * Deletes the rows with some ids if their nonces have the given sum. The sum serves the same purpose as the nonces
     * in {@link #DELETE}, for which a receipt of 4,096 bytes has no room.
     */
    private static final String DELETE_RECEIPT = """
            DELETE FROM tidemark_outbox
            WHERE id = ANY (?::bigint[])
                AND (SELECT sum(nonce) FROM tidemark_outbox WHERE id = ANY (?::bigint[])) = ?::bigint""";

    private static final String LAST_ID = "SELECT coalesce(max(id), 0) FROM tidemark_outbox";

    /**
     * Gives one page of other clusters' rows to this cluster. Its parameters are the id after which the page starts,
     * the page's limits in rows and in bytes, and this cluster's id twice.
     *
     * <p>It deletes the rows and inserts them again with the new tag, because the role may lack UPDATE. They keep their
     * ids, and so their order. In {@code headers}, the 24th byte is the tag's length, and the tag starts at the 25th.
     * {@code set_byte} counts from 0, and {@code overlay} from 1. A row with a token or without a tag stays as it is,
     * because its cluster is looked up in {@code tidemark_outbox_group}. {@code IS TRUE} keeps the planner on the
     * primary key.
     *
     * <p>It returns the page's last id, with each cluster whose rows it has taken. The outer join gives one line even
     * if it has taken none, because the caller needs that id to continue.
     */
    private static final String ADOPT = """
            WITH page AS MATERIALIZED (
                SELECT id FROM (
                    SELECT id, sum(:bytes) OVER (ORDER BY id) - (:bytes) AS bytes_before
                    FROM (SELECT * FROM tidemark_outbox WHERE id > ?::bigint ORDER BY id LIMIT ?) later) counted
                WHERE bytes_before < ?),
            old AS (
                DELETE FROM tidemark_outbox r
                WHERE id = ANY (ARRAY(SELECT id FROM page)) AND (name = :name) IS TRUE
                    AND left(:tag, 1) <> '/' AND :tag <> ?::text
                RETURNING *),
            new AS (
                INSERT INTO tidemark_outbox (
                    id, nonce, created_at, name, topic, partition, timestamp_ms, key, value, headers)
                OVERRIDING SYSTEM VALUE
                SELECT id, nonce, created_at, name, topic, partition, timestamp_ms, key, value, overlay(
                    set_byte(headers, 23, length(tag)) PLACING tag FROM 25 FOR get_byte(headers, 23))
                FROM old, convert_to(?::text, 'UTF8') tag)
            SELECT DISTINCT (SELECT max(id) FROM page), :tag FROM (SELECT) one LEFT JOIN old r ON true
            """.replace(":bytes", BYTES).replace(":tag", Destination.TAG);

    /**
     * The outbox's row in {@code tidemark_outbox_group}.
     *
     * @param clusterId the cluster of rows without one. It is empty until an instance has connected
     * @param suffix the random end of the name of the relays' consumer group, which gives each database its own relay
     */
    record Group(String clusterId, String suffix) {}

    /** The first row of a topic that is for this cluster. */
    record Head(String topic, long id, long ageMs) {}

    /**
     * What waited in the table at a time.
     *
     * @param heads one for each topic that has rows for this cluster
     * @param hasRows whether there were rows for any cluster
     * @param atNs the {@link System#nanoTime} after the query
     */
    record Survey(Group group, List<Head> heads, boolean hasRows, long atNs) {}

    /** One line of {@link #HEADS}. The id of its head is 0 if the topic has no row for this cluster. */
    private record Line(Group group, String database, String server, Head head) {
        static Line read(ResultSet row) throws SQLException {
            Head head = new Head(row.getString(5), row.getLong(6), row.getLong(7));
            return new Line(new Group(row.getString(1), row.getString(2)), row.getString(3), row.getString(4), head);
        }
    }

    /** One page of an adoption. The id is 0 if it was empty, and the cluster is null if no row was taken. */
    private record Adopted(long lastId, @Nullable String cluster) {
        static Adopted read(ResultSet row) throws SQLException {
            return new Adopted(row.getLong(1), row.getString(2));
        }
    }

    private final OutboxSql sql;
    private final GroupTable groups;
    private final RelayDatabase relayDatabase;
    private final WriterIdentity writer;
    private final ScanFloor floor;

    OutboxTable(OutboxSql sql, GroupTable groups, RelayDatabase relayDatabase, WriterIdentity writer, ScanFloor floor) {
        this.sql = sql;
        this.groups = groups;
        this.relayDatabase = relayDatabase;
        this.writer = writer;
        this.floor = floor;
    }

    /** Finds the topics that have rows for this cluster. Every instance calls it about once a second, or more often. */
    Survey survey() throws SQLException {
        Object[] values = {floor.id(), writer.clusterId(), TOPICS_MAX};
        List<Line> lines = sql.query(HEADS, Line::read, values);
        if (lines.isEmpty()) {
            // Only a missing row in tidemark_outbox_group gives no line at all. That happens at the outbox's first
            // start, and after someone has emptied that table.
            groups.register();
            lines = sql.query(HEADS, Line::read, values);
        }
        if (lines.isEmpty()) {
            throw new SQLException("the outbox's row in tidemark_outbox_group was deleted");
        }
        // A send compares its own database with this one, so that it inserts no row where the relay does not read.
        Line first = lines.get(0);
        relayDatabase.onRead(new RelayDatabase.Identity(first.database, first.server, first.group.suffix()));
        List<Head> own =
                lines.stream().map(Line::head).filter(head -> head.id != 0).toList();
        // The first line only starts the recursion, so there are rows if there is a second one.
        return new Survey(first.group, own, lines.size() > 1, System.nanoTime());
    }

    /**
     * Returns the next batch, by ascending id.
     *
     * @param heldIds the rows to leave out, together with the later rows of their keys
     * @param unconnected learns of the tokens whose rows hold others, and says which hold nothing any more
     * @param rowsMax is divided equally among the topics, so that one topic's backlog does not take all rows of the
     *     batch. Each topic gets at least one row, or more than 2,000 topics would get none
     */
    List<Row> read(List<String> topics, List<Long> heldIds, UnconnectedWriters unconnected, int rowsMax)
            throws SQLException {
        if (topics.isEmpty()) {
            return List.of();
        }
        long nowNs = System.nanoTime();
        String[] wanted = topics.toArray(String[]::new);
        String[] skippedTokens = unconnected.overdue(nowNs).toArray(String[]::new);
        Object[] values = {
            floor.id(),
            writer.clusterId(),
            array(heldIds),
            wanted,
            skippedTokens,
            SCAN_ROWS_MAX,
            Math.max(1, rowsMax / topics.size()),
            BATCH_BYTES
        };
        List<Row> rows = sql.query(READ, Row::read, values);
        // The cheaper query does not let a token hold its key, so its result is valid only if it has no token.
        // Otherwise a later row of that key would be published first.
        if (rows.stream().noneMatch(Row::hasToken)) {
            return rows;
        }
        sql.query(TOKENS, row -> row.getString(1), floor.id(), writer.clusterId(), wanted, skippedTokens, SCAN_ROWS_MAX)
                .forEach(token -> unconnected.onSeen(token, nowNs));
        return sql.query(READ_PAST_TOKENS, Row::read, values);
    }

    /**
     * Deletes those rows of a published batch that still exist. It does not use the batch's receipt, because an
     * operator may have deleted one of the rows meanwhile. The sum would then not match, and the others would be
     * published again.
     */
    void delete(List<Row> rows) throws SQLException {
        long[] ids = rows.stream().mapToLong(Row::id).toArray();
        long[] nonces = rows.stream().mapToLong(Row::nonce).toArray();
        if (ids.length > 0) {
            sql.execute(DELETE, ids, nonces);
        }
    }

    /**
     * Deletes all rows of a receipt, or none if some are gone or its ids belong to other rows now. A relay commits a
     * {@link Receipt} with each batch, and may die before it has deleted the rows. Its successor calls this before its
     * first read, or it would publish that batch again.
     */
    void delete(Receipt receipt) throws SQLException {
        long[] ids = array(receipt.ids());
        if (ids.length > 0) {
            sql.execute(DELETE_RECEIPT, ids, ids, receipt.nonceSum());
        }
    }

    /**
     * Gives the rows of all other clusters to this one. They keep their ids, and so their order.
     *
     * @param onTaken gets the id of each of those clusters at least once, also of a named one that has left no row
     */
    void adopt(Consumer<String> onTaken) throws SQLException {
        String clusterId = writer.clusterId();
        // This moves the rows that have a token or no tag, which the pages below do not change.
        groups.adopt(clusterId).forEach(onTaken);
        // The end is fixed first, so that the loop ends even if rows keep arriving. Each page is a transaction of its
        // own, so that a large backlog does not exceed the timeout of 10 s for a statement.
        long lastId = sql.number(LAST_ID);
        for (long id = 0; id < lastId; ) {
            List<Adopted> page = sql.query(ADOPT, Adopted::read, id, ROWS_MAX, BATCH_BYTES, clusterId, clusterId);
            page.stream().map(Adopted::cluster).filter(Objects::nonNull).forEach(onTaken);
            // An empty page means that the remaining rows were deleted. Its id of 0 would start the loop again.
            id = page.get(0).lastId == 0 ? lastId : page.get(0).lastId;
        }
    }

    private static long[] array(List<Long> ids) {
        return ids.stream().mapToLong(Long::longValue).toArray();
    }
}
