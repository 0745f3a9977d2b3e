package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.Release;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a broker reports its own release and those of the others. */
class BrokerReleaseTest {
    @TempDir
    Path root;

    @Test
    void shouldStateItsReleaseApartFromItsCounters() {
        assertTrue(Release.CURRENT.matches("\\d+\\.\\d+\\.\\d+(-.+)?"), Release.CURRENT);
        try (Cluster cluster = new Cluster(root)) {
            Broker broker = cluster.start(1);
            Admin admin = broker.client().admin();

            assertEquals(Optional.of(Release.CURRENT), admin.brokerRelease(1));
            assertFalse(admin.brokerCounters(1).toString().contains(Release.CURRENT));
            assertEquals(1, new Series(broker::metrics).value("broker.release", "version", Release.CURRENT));
        }
    }

    @Test
    void shouldCountTheRegisteredBrokersByRelease() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getAllByName("127.0.0.1")[0]);
                Cluster cluster = new Cluster(root)) {
            Series metrics = new Series(cluster.start(1)::metrics);
            register(cluster, 2, silent, "");
            register(cluster, 3, silent, ",\"release\":\"1\\u001b[2J\\\"<b>\"");
            register(cluster, 4, silent, ",\"release\":\"" + "1".repeat(65) + "\"");
            register(cluster, 5, silent, ",\"release\":\"" + "1".repeat(64) + "\"");

            metrics.await(5, "brokers.registered");
            assertEquals(1, metrics.value("brokers.by.release", "version", Release.CURRENT));
            assertEquals(3, metrics.value("brokers.by.release", "version", "unknown"));
            assertEquals(1, metrics.value("brokers.by.release", "version", "1".repeat(64)));
        }
    }

    @Test
    @Tag("slow")
    void shouldCountAStoppedBrokerWithReplicasAsUnknown() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(2);
            Series metrics = new Series(cluster.broker(1)::metrics);
            cluster.broker(1).client().admin().createTopic("t", 1, 2);

            cluster.close(2);

            metrics.await(1, "brokers.by.release", "version", "unknown");
            assertEquals(1, metrics.value("brokers.by.release", "version", Release.CURRENT));
        }
    }

    private static void register(Cluster cluster, int id, ServerSocket address, String moreFields) {
        String json = """
                {"broker":%d,"incarnation":1,"intactSince":1,"storedSince":1,"host":"127.0.0.1","port":%d,\
                "rack":"","storageId":"s","status":"RUNNING","schemaVersion":7%s}""";
        cluster.write(MetadataKeys.brokerId(id), json.formatted(id, address.getLocalPort(), moreFields));
    }
}
