package io.tidemark.tools.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.fixture.ClusterViews;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.AdminInboxJson;
import io.tidemark.tools.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands that move replicas in the pages of docs/operations. The brokers run in this JVM. */
@Tag("slow")
@Tag("long")
class BrokersGuideTest {
    private static final int PARTITIONS = 4;

    private final LocalStore store = LocalStore.create();
    private final Map<Integer, Broker> brokers = new TreeMap<>();
    private int written;

    @TempDir
    Path root;

    @AfterEach
    void stopBrokers() {
        brokers.values().forEach(Broker::close);
    }

    @Test
    void shouldKeepRecordsAndOffsetsThroughEveryProcedure() throws IOException {
        List.of(1, 2, 3).forEach(this::start);
        try (Client client = Client.connect(brokers.get(1).address())) {
            Admin admin = client.admin();
            admin.createTopic("orders", PARTITIONS, 3);
            var offsets = Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(1));
            admin.alterConsumerGroupOffsets("g", offsets);
            check(client, Set.of(1, 2, 3));
            start(4);
            follow("routine.md", "Add a broker");
            check(client, Set.of(1, 2, 3, 4));

            String plan = run("cluster drain 4 --dry-run --json", 0).out();
            assertEquals(
                    List.of(),
                    AdminInboxJson.reassignments("plan", plan.getBytes(UTF_8)).problems());
            assertTrue(run("cluster drain 1 2", 1).err().contains("too few brokers"));
            follow("routine.md", "Retire a broker");
            assertTrue(run("cluster describe --json", 0).out().contains("\"draining\":[],\"retired\":[4]"));
            brokers.remove(4).close();
            check(client, Set.of(1, 2, 3));

            brokers.remove(3).close();
            start(5);
            follow("zookeeper.md", "Replace a host");
            follow("topics.md", "Change the replication factor");
            check(client, Set.of(1, 2, 5));
            run("topic alter orders --replication-factor 1", 1);
            run("topic alter orders --replication-factor 1 --config min.isr=1", 0);
            run("topic alter orders --config min.isr=2 --dry-run", 2);
            run("cluster drain 1 --cancel", 0);
            Await.until(() -> "one replica", () -> admin.describeTopic("orders").replicationFactor() == 1);
            assertEquals(offsets, admin.listConsumerGroupOffsets("g"));
            assertTrue(admin.replicationThrottle().isEmpty());
        }
    }

    /** Leaves out the TLS settings and the commands for ZooKeeper members, because this cluster has neither. */
    private void follow(String page, String heading) throws IOException {
        List<String> commands = Files.readAllLines(Path.of("../../docs/operations", page)).stream()
                .dropWhile(line -> !line.endsWith("# " + heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("#"))
                .map(line -> line.strip().replace(" $ADMIN", ""))
                .filter(line -> line.startsWith("tidemark ") && !line.startsWith("tidemark coordination "))
                .map(line -> line.substring("tidemark ".length()))
                .toList();
        assertFalse(commands.isEmpty(), heading);
        for (String command : commands) {
            run(command, 0);
        }
    }

    private CommandRun run(String command, int exitCode) {
        CommandRun run = CommandRun.of((command + " --brokers " + brokers.get(1).address()).split(" "));
        assertEquals(exitCode, run.exitCode(), run.describe());
        return run;
    }

    private void start(int id) {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(root.resolve("data-" + id))
                .coordination("local:memory")
                .lanes(1)
                .segmentBytes(1 << 20)
                .build();
        brokers.put(id, Broker.start(config, store.connect(CoordinationConfig.defaults())));
        Await.until(() -> "the brokers to agree on a controller", () -> ClusterViews.agree(brokers.values()));
    }

    /** Checks where the replicas are, stores new records, and reads all of them. */
    private void check(Client client, Set<Integer> holders) {
        Await.until(
                () -> "replicas on " + holders,
                () -> ClusterReport.allTopics(client.admin()).stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .flatMap(partition -> partition.assignment().stream())
                        .collect(Collectors.toSet())
                        .equals(holders));
        try (Producer producer = client.producer();
                Consumer consumer = client.consumer()) {
            for (int i = 0; i < PARTITIONS; i++, written++) {
                producer.send("orders", i, null, new byte[10]).join();
            }
            consumer.assign("orders");
            AtomicInteger read = new AtomicInteger();
            Await.until(
                    () -> written + " records, got " + read,
                    () -> read.addAndGet(consumer.poll(Duration.ofMillis(20)).size()) == written);
        }
    }
}
