package io.tidemark.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows the database that the relay last read, because a routing data source can lead a send to another one.
 *
 * <p>A send is rejected only if its database has another name. The same name on another server can be a tenant's
 * database, but also the relay's own after a restart, a failover or an upgrade, which the relay notices up to a second
 * later than a send. Such a send therefore succeeds, and is reported if the relay does not follow. Thread-safe.
 */
final class RelayDatabase {
    /** SQL for the server of a connection. Any role may read it, and it also tells physical copies apart. */
    static final String SERVER = "extract(epoch FROM pg_postmaster_start_time())::text";

    /** SQL for the server's address, which is empty on a Unix socket. */
    static final String ADDRESS = "concat_ws(':', host(inet_server_addr()), inet_server_port())";

    private static final Logger LOG = LoggerFactory.getLogger(RelayDatabase.class);
    private static final int SERVERS_MAX = 1000;

    /** The first send to a server that the relay has not read since. */
    private record Send(String address, String topic, long atNs) {}

    private final long patienceNs;
    private final Map<String, Send> unread = new ConcurrentHashMap<>();
    private volatile String name = "";
    private volatile String server = "";

    /** @param patience how long after a send the relay may still read another server */
    RelayDatabase(Duration patience) {
        patienceNs = patience.toNanos();
    }

    String name() {
        return name;
    }

    static String nameOf(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement("SELECT current_database()");
                ResultSet row = statement.executeQuery()) {
            return row.next() ? row.getString(1) : "";
        }
    }

    void onSent(String sentServer, String address, String topic) {
        if (!sentServer.equals(server) && unread.size() < SERVERS_MAX) {
            unread.putIfAbsent(sentServer, new Send(address, topic, System.nanoTime()));
        }
    }

    void onRead(String readName, String readServer) {
        name = readName;
        server = readServer;
        unread.remove(readServer);
        report(patienceNs);
    }

    /** Reports the sends that the relay can no longer follow. */
    void onStopped() {
        report(0);
    }

    private void report(long ageMinNs) {
        unread.forEach((other, send) -> {
            if (System.nanoTime() - send.atNs >= ageMinNs && unread.remove(other, send)) {
                LOG.error(
                        "outbox rows were sent to a server that this instance's relay does not read: database={},"
                                + " server={}, topic={}; they wait there unless another outbox reads it. If the data"
                                + " source is not moving to that server, start an outbox for each database, on its own"
                                + " data source",
                        name,
                        send.address,
                        send.topic);
            }
        });
    }
}
