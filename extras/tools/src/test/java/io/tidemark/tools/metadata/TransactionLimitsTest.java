package io.tidemark.tools.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.TidemarkException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Limits;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.migration.MetadataMigration;
import io.tidemark.migration.MetadataSnapshot;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationException;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.partition.PartitionId;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves and topic changes at the transaction limits of real servers. */
@Tag("slow")
@Tag("long")
class TransactionLimitsTest {
    private static final MigrationOptions WRITE = MigrationOptions.defaults();

    @TempDir
    Path root;

    @Test
    @Tag("long")
    void shouldFitTheDefaultLimits() throws Exception {
        try (var servers = new CoordinationServers(root)) {
            for (String uri : List.of(servers.etcd("/" + "p".repeat(250)), servers.zk("/" + "p".repeat(250)))) {
                Map<Key, byte[]> before = new TreeMap<>();
                Map<Key, byte[]> after = new TreeMap<>();
                for (int i = 0; i < 110; i++) {
                    // New keys lie between kept ones, so that etcd's conditions cannot be merged.
                    for (String kept : List.of("/0/state", "/1/a", "/2/state")) {
                        before.put(Key.of("/admin/t" + i + kept), new byte[1]);
                        after.put(Key.of("/admin/t" + i + kept), new byte[i % 2]);
                    }
                    after.put(Key.of("/admin/t" + i + "/1/state"), new byte[1]);
                    before.put(Key.of("/admin/u" + i + "/" + "x".repeat(490)), new byte[1]);
                    after.put(Key.of("/admin/u" + i), new byte[1]);
                }
                after.put(Key.of("/admin" + "/d".repeat(250)), new byte[1]);
                after.put(Key.of("/admin/v"), new byte[127 * 1024]);
                after.put(Key.of("/admin/w"), new byte[Limits.PORTABLE.maxValueBytes()]);
                try (MetadataStore target = open(uri);
                        MetadataStore away = local();
                        MetadataStore changed = local()) {
                    MetadataMigration.importSnapshot(snapshot(before), target, WRITE);
                    MetadataMigration.move(target, away, WRITE);
                    MetadataMigration.importSnapshot(snapshot(after), changed, WRITE);
                    MetadataMigration.move(changed, target, WRITE);
                    assertEquals(snapshot(after), MetadataMigration.exportSnapshot(target));
                }
            }
            addInterleavedPartitions(servers.etcd("/partitions"));
        }
    }

    /** The controller's largest transaction, with partition 1000 sorted between 100 and 101, and so on. */
    private static void addInterleavedPartitions(String uri) {
        try (Coordination client = Coordinations.open(uri, CoordinationConfig.defaults())) {
            for (int first = 0; first < 1500; first += 98) {
                Txn.Builder txn = Txn.builder();
                for (int i = first; i < first + 98; i++) {
                    txn.create(MetadataKeys.partitionState("t", new PartitionId(new UUID(1, 2), i)), new byte[1]);
                }
                assertTrue(
                        client.commit(txn.build()).toCompletableFuture().join().isCommitted());
            }
        }
    }

    @Test
    @Tag("long")
    void shouldFitTheLowerLimitsOfEtcd() throws Exception {
        try (var servers = new CoordinationServers(root, "--max-txn-ops=16", "--max-request-bytes=20000")) {
            checkLowerLimits(servers.etcd("/moved"));
            BrokerConfig config = BrokerConfig.builder()
                    .brokerId(1)
                    .port(0)
                    .dataDirectory(root.resolve("broker"))
                    .coordination(servers.etcd("/broker"))
                    .build();
            try (Broker broker = Broker.start(config);
                    Client client = broker.client()) {
                String message = assertThrows(
                                TidemarkException.class, () -> client.admin().createTopic("t", 20, 1))
                        .toString();
                assertTrue(message.contains("max-txn-ops"), message);
                client.admin().createTopic("t", 1, 1);
            }
        }
    }

    @Test
    void shouldFitTheLowerLimitOfZooKeeper() {
        try (Launcher launcher = Launcher.of(root, Tidemark.class, "-Djute.maxbuffer=20000")) {
            checkLowerLimits(
                    new Ensemble(Ensemble.Backend.ZK, launcher, 1).start().uri());
        }
    }

    private void checkLowerLimits(String uri) {
        Map<Key, byte[]> entries = new TreeMap<>();
        for (int i = 0; i < 30; i++) {
            entries.put(Key.of("/admin/k" + i), new byte[1000]);
        }
        MetadataSnapshot fitting = snapshot(entries);
        MetadataSnapshot oversized = snapshot(Map.of(Key.of("/admin/large"), new byte[30_000]));
        try (MetadataStore target = open(uri);
                MetadataStore first = local();
                MetadataStore second = local()) {
            MetadataMigration.importSnapshot(oversized, first, WRITE);
            String message = assertThrows(MigrationException.class, () -> MetadataMigration.move(first, target, WRITE))
                    .toString();
            assertTrue(message.contains("key=/admin/large, valueBytes=30000"), message);
            assertEquals(oversized, MetadataMigration.exportSnapshot(first), "the source is not fenced");

            MetadataMigration.importSnapshot(fitting, second, WRITE);
            MetadataMigration.move(second, target, WRITE);
            assertEquals(fitting, MetadataMigration.exportSnapshot(target));
        }
    }

    private static MetadataSnapshot snapshot(Map<Key, byte[]> entries) {
        String fields = entries.entrySet().stream()
                .map(entry ->
                        "\"" + entry.getKey() + "\":\"" + Base64.getEncoder().encodeToString(entry.getValue()) + "\"")
                .collect(Collectors.joining(","));
        return MetadataSnapshot.fromJson(("{\"format\":\"tidemark-metadata\",\"version\":1,\"clusterId\":\"c\","
                        + "\"entries\":{},\"base64Entries\":{" + fields + "}}")
                .getBytes(StandardCharsets.UTF_8));
    }

    private MetadataStore local() {
        return open("local:" + root.resolve(UUID.randomUUID().toString()));
    }

    private static MetadataStore open(String uri) {
        return MetadataStore.open(uri, CoordinationConfig.defaults());
    }
}
