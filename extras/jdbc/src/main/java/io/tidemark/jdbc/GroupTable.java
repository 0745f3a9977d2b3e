package io.tidemark.jdbc;

import java.sql.SQLException;
import java.util.List;

/**
 * The writes to {@code tidemark_outbox_group}. The row with the outbox's name has the group's suffix, and the cluster
 * of rows without one. An instance that has used its {@linkplain WriterIdentity token} has a row too, with the token
 * after that name, and the time of the write as its suffix. Each change is a deletion and an insert, because the role
 * may lack UPDATE. Thread-safe.
 */
final class GroupTable {
    private static final String REGISTER =
            "INSERT INTO tidemark_outbox_group (name) VALUES (:name) ON CONFLICT DO NOTHING";

    /** The suffix stays, because the group has the last receipt. */
    private static final String NAME_CLUSTER = """
            WITH old AS (DELETE FROM tidemark_outbox_group WHERE name = :name AND cluster_id = '' RETURNING *)
            INSERT INTO tidemark_outbox_group (name, cluster_id, suffix) SELECT name, ?::text, suffix FROM old""";

    private static final String ADOPT = """
            WITH old AS (
                DELETE FROM tidemark_outbox_group
                WHERE split_part(name, '/', 1) = :name AND name >= :name AND name < :name || '0'
                    AND cluster_id NOT IN ('', ?::text)
                RETURNING *),
            new AS (INSERT INTO tidemark_outbox_group (name, cluster_id, suffix) SELECT name, ?::text, suffix FROM old)
            SELECT DISTINCT cluster_id FROM old""";

    /** A writer's row is needed as long as the table may have a row with its token. */
    private static final String STORE_WRITER = """
            DELETE FROM tidemark_outbox_group
            WHERE name > :name || '/' AND name < :name || '0' AND (name = :name || ?::text OR CASE
                WHEN name LIKE '%/%' THEN to_timestamp(suffix::float8) + interval '1 day'
                    < least(now(), (SELECT created_at FROM tidemark_outbox ORDER BY id LIMIT 1)) END);
            INSERT INTO tidemark_outbox_group (name, cluster_id, suffix)
            VALUES (:name || ?::text, ?::text, extract(epoch FROM now())::text) ON CONFLICT DO NOTHING""";

    private static final String NAMED = "SELECT cluster_id FROM tidemark_outbox_group WHERE name = :name";

    private final OutboxSql sql;

    GroupTable(OutboxSql sql) {
        this.sql = sql;
    }

    void register() throws SQLException {
        sql.execute(REGISTER);
    }

    /** Makes the database name a cluster, unless it names one already. */
    void nameCluster(String clusterId) throws SQLException {
        sql.execute(NAME_CLUSTER, clusterId);
    }

    /** Returns the cluster that the database names, or an empty text. */
    String namedCluster() throws SQLException {
        return String.join("", sql.query(NAMED, row -> row.getString(1)));
    }

    /** Replaces every other cluster in the outbox's row and in those of its writers, and returns their ids. */
    List<String> adopt(String clusterId) throws SQLException {
        return sql.query(ADOPT, row -> row.getString(1), clusterId, clusterId);
    }

    /** Stores a writer's cluster. An empty id only says that the writer is running. */
    void storeWriter(String token, String clusterId) throws SQLException {
        sql.execute(STORE_WRITER, token, token, clusterId);
    }
}
