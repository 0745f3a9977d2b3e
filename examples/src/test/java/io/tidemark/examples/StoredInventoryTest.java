package io.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Kills a host that keeps its state in SQLite while it applies, commits and writes snapshots. */
@Timeout(600)
@Tag("slow")
@Tag("long")
final class StoredInventoryTest {
    private static final long SEED = Long.getLong("tidemark.seed", 1);
    private static final int KILLS = Boolean.getBoolean("tidemark.long") ? 40 : 3;

    @Test
    void shouldApplyEachChangeOnceAcrossKills() throws Exception {
        System.out.println("StoredInventoryTest: -Dtidemark.seed=" + SEED);
        Random random = new Random(SEED);
        try (HostProcesses hosts = new HostProcesses("local:")) {
            hosts.start(1);
            int stock = 0;
            for (int kill = 0; kill < KILLS; kill++) {
                int killFrom = stock + 55 + random.nextInt(50);
                CompletableFuture<Void> killed = null;
                String change = nextChange(hosts).orElseThrow();
                while (true) {
                    Optional<String> reply = hosts.call(1, change);
                    if (reply.isEmpty()) {
                        break;
                    }
                    assertEquals("true " + (stock + 1), reply.get());
                    Optional<String> next = nextChange(hosts);
                    if (next.isEmpty()) {
                        break;
                    }
                    change = next.get();
                    if (++stock == killFrom) {
                        killed = CompletableFuture.runAsync(() -> hosts.kill(1));
                    }
                }
                killed.join();
                assertTrue(committedStock(hosts.database(1)) <= stock + 1);

                hosts.start(1);
                // The last change may have been applied.
                assertEquals(Optional.of("true " + ++stock), hosts.call(1, change));
                assertEquals(Optional.of(Integer.toString(stock)), hosts.call(1, "left ticket"));
            }
            hosts.kill(1);
            assertTrue(committedStock(hosts.database(1)) > 0);
        }
    }

    private static Optional<String> nextChange(HostProcesses hosts) {
        return hosts.call(1, "id").map(id -> "change " + id + " ticket 1");
    }

    private static int committedStock(Path file) throws SQLException {
        try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + file);
                Statement query = database.createStatement();
                ResultSet row = query.executeQuery("SELECT quantity FROM stock")) {
            return row.next() ? row.getInt(1) : 0;
        }
    }
}
