package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.Client;
import io.tidemark.client.internal.CapturedLog;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.Replica;
import io.tidemark.wire.Schema;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** R12b: the keys of a broker of release 0.8, beside brokers of this release. */
@Tag("slow")
class OutdatedBrokerTest {
    private static final Replica OUTDATED = new Replica(7, 1);
    private static final String REGISTRATION = """
            {"broker":7,"incarnation":1,"intactSince":1,"storedSince":1,"host":"127.0.0.1","port":1,"lanes":1,
             "rack":"","storageId":"old","status":"RUNNING","schemaVersion":6,"release":"0.8.0"}""";

    @TempDir
    Path root;

    @Test
    void shouldDelayAStartAndLeaveTheOutdatedControllerAlone() throws Exception {
        try (CapturedLog log = new CapturedLog(Class.forName("io.tidemark.conductor.ConductorEventLogger"));
                Cluster cluster = new Cluster(root);
                Coordination store = cluster.store().connect(CoordinationConfig.defaults())) {
            cluster.write(MetadataKeys.brokerId(7), REGISTRATION);
            cluster.write(MetadataKeys.CONTROLLER_EPOCH, "1");
            cluster.write(
                    MetadataKeys.CONTROLLER,
                    new String(MetadataJson.encodeController(OUTDATED), StandardCharsets.UTF_8));

            CompletableFuture<Broker> start = CompletableFuture.supplyAsync(() -> cluster.start(1));

            // The conductor runs several cycles between two attempts.
            log.await("brokers=[7]; " + Schema.UPGRADE_STEP);
            log.await("brokers=[7]; " + Schema.UPGRADE_STEP);
            assertEquals(OUTDATED, cluster.controller());
            assertFalse(start.isDone());

            Txn.Builder expiry = Txn.builder();
            for (Key key : List.of(MetadataKeys.brokerId(7), MetadataKeys.CONTROLLER)) {
                expiry.delete(key, cluster.read(key).orElseThrow().version());
            }
            assertTrue(store.commit(expiry.build()).toCompletableFuture().join().isCommitted());
            start.join();
            assertTrue(cluster.isAlive(new Replica(1, 1)));
        }
    }

    @Test
    void shouldEvictAndIgnoreAnOutdatedBrokerThatRegistersLater() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(1);
            Replica self = cluster.controller();
            cluster.write(MetadataKeys.brokerId(7), REGISTRATION);
            Entry key = cluster.read(MetadataKeys.CONTROLLER).orElseThrow();
            Txn takeover = Txn.builder()
                    .update(key.key(), MetadataJson.encodeController(OUTDATED), key.version())
                    .build();
            assertTrue(cluster.clientOf(1)
                    .commit(takeover)
                    .toCompletableFuture()
                    .join()
                    .isCommitted());

            Cluster.await("the eviction", () -> cluster.controller().equals(self));

            try (Client client = Client.connect(cluster.addresses())) {
                assertEquals(
                        List.of(1),
                        client.admin().describeCluster().brokers().stream()
                                .map(BrokerDescription::id)
                                .toList());
            }
        }
    }
}
