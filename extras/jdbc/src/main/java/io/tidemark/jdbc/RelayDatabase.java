package io.tidemark.jdbc;

/**
 * Knows the database that the relay last read, because a routing data source can lead a send to another one.
 * Thread-safe.
 */
final class RelayDatabase {
    /** SQL for the server of a connection. Any role may read it. */
    static final String SERVER = "extract(epoch FROM pg_postmaster_start_time())::text";

    /**
     * SQL for whether a connection is to the database of an {@link Identity}, whose components are the parameters.
     *
     * <p>After a restart, a failover or an upgrade, a send can reach the new server a second before the relay. The
     * suffix shows that the database is the same. It would not do alone: a test that empties all tables deletes it,
     * and a copy of the database under another name has it too.
     */
    static final String IS_CURRENT = """
            current_database() = ?::text AND (%s = ?::text
                OR EXISTS (SELECT FROM tidemark_outbox_group WHERE name = :name AND suffix = ?::text))
            """.formatted(SERVER);

    /** @param suffix the random text in the outbox's row of {@code tidemark_outbox_group} */
    record Identity(String name, String server, String suffix) {}

    private volatile Identity identity = new Identity("", "", "");

    Identity identity() {
        return identity;
    }

    void onRead(Identity read) {
        identity = read;
    }
}
