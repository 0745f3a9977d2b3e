package io.tidemark.coordination.postgres;

import io.tidemark.coordination.Key;

/**
 * Where a client's keys are in a database.
 *
 * @param schema the schema of the tables; empty for the connection's search path
 * @param prefix the directory of the cluster that is the client's root, such as {@code /demo}; empty for none
 */
record Location(String schema, String cluster, String prefix) {
    private static final int NAME_LENGTH_MAX = 200;

    /** Parses {@code CLUSTER} or {@code CLUSTER/PREFIX}. */
    static Location of(String schema, String name) {
        if (!name.matches("[\\w.-]+(/[\\w.-]+)*") || name.length() > NAME_LENGTH_MAX) {
            throw new IllegalArgumentException("the name of a cluster in PostgreSQL must have 1 to " + NAME_LENGTH_MAX
                    + " ASCII letters, digits, '_', '.' or '-'");
        }
        if (!schema.matches("[\\w-]{0,63}")) {
            throw new IllegalArgumentException("the schema must have at most 63 ASCII letters, digits, '_' or '-'");
        }
        String cluster = name.split("/", 2)[0];
        String prefix = Key.of("/" + name).path().substring(1 + cluster.length());
        return new Location(schema, cluster, prefix);
    }

    /** Returns the stored path, which is empty for the root of a cluster. */
    String path(Key key) {
        return key.isRoot() ? prefix : prefix + key.path();
    }

    /** Qualifies the names of the tables and routines in a statement. */
    String qualify(String sql) {
        return schema.isEmpty() ? sql : sql.replace(" tidemark_", " \"" + schema + "\".tidemark_");
    }
}
