package io.tidemark.tools.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerStartException;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.fixture.ClusterViews;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.migration.MetadataMigration;
import io.tidemark.migration.MetadataSnapshot;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.tools.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands and checks the claims of docs/operations/repair.md and live-move.md on real servers. */
@Tag("slow")
@Tag("long")
class BackupGuideTest {
    private static final int PARTITIONS = 3;

    private final List<String> acknowledged = new ArrayList<>();
    private CoordinationServers servers;

    @TempDir
    Path root;

    @BeforeEach
    void startServers() throws Exception {
        Files.createDirectory(root.resolve("backup"));
        servers = new CoordinationServers(root);
    }

    @AfterEach
    void stopServers() {
        servers.close();
    }

    @Test
    void shouldKeepEveryRecordThroughMovesARebuildAndARestore() throws Exception {
        writeAndReadAll(3, servers.zk("/tidemark"));
        follow("repair.md", "Back up the metadata");
        follow("live-move.md", "Move a stopped cluster");
        String rejection = assertThrows(BrokerStartException.class, () -> start(1, servers.zk("/tidemark")))
                .toString();
        assertTrue(rejection.contains("movedTo=" + servers.etcd("/tidemark")), rejection);
        writeAndReadAll(3, servers.etcd("/tidemark"));
        follow("live-move.md", "Move back");
        writeAndReadAll(3, servers.zk("/tidemark"));
        servers.loseZooKeeper();
        follow("repair.md", "Rebuild a lost store");
        writeAndReadAll(3, servers.zk("/tidemark"));
        follow("repair.md", "Import an export");
        writeAndReadAll(3, servers.etcd("/restored"));
    }

    @Test
    @Tag("long")
    void shouldMoveALocalBrokerThroughStoresWithSeparateCredentials() throws IOException {
        String alice =
                Files.writeString(root.resolve("a"), "user=a\npassword=first\n").toString();
        String bob = Files.writeString(root.resolve("b"), "user=b\npassword=second\n")
                .toString();
        String data = "local:" + root.resolve("data/1");
        String a = servers.zk("/a");
        String b = servers.zk("/b");
        writeAndReadAll(1, "local:");
        assertFails(data + "/coordination", move(data, a));
        assertFails("DATA_DIRECTORY/coordination", move(data + "/coordination", "local:"));
        assertSucceeds(move(data + "/coordination", "local:" + root.resolve("new"), "--dry-run"));
        assertFalse(Files.exists(root.resolve("new")));

        follow("live-move.md", "From a single broker");
        assertThrows(BrokerStartException.class, () -> start(1, "local:"));
        writeAndReadAll(1, servers.etcd("/tidemark"));
        assertSucceeds(move(servers.etcd("/tidemark"), a, "--to-credentials-file", alice));
        assertFails("denied access", move(a, b, "--to-credentials-file", alice));
        assertSucceeds(move(a, b, "--from-credentials-file", alice, "--to-credentials-file", bob));
        assertSucceeds(move(b, data + "/coordination", "--from-credentials-file", bob));
        writeAndReadAll(1, "local:");
    }

    @Test
    @Tag("long")
    void shouldBlockRegistrationsAndResumeWhenACopyIsInterrupted() {
        String json = IntStream.range(0, 1300)
                .mapToObj(i -> "\"/brokers/incarnations/" + i + "\":1")
                .collect(Collectors.joining(
                        ",",
                        "{\"format\":\"tidemark-metadata\",\"version\":1,\"clusterId\":\"c\",\"entries\":{",
                        "}}"));
        CommandRun imported = CommandRun.withInput(json, "metadata", "import", "--to", servers.zk("/a"), "--file", "-");
        assertSucceeds(imported);
        assertTrue(imported.out().contains("; start all brokers"), imported.describe());
        interruptAndResume(servers.zk("/a"), servers.etcd("/b"));
        interruptAndResume(servers.etcd("/b"), servers.zk("/c"));
        assertEquals(
                MetadataSnapshot.fromJson(json.getBytes(UTF_8)).toJson(),
                CommandRun.of("metadata", "export", "--from", servers.zk("/c")).out());
    }

    private static void interruptAndResume(String from, String to) {
        try (Coordination source = Coordinations.open(from, CoordinationConfig.defaults());
                Coordination target = Coordinations.open(to, CoordinationConfig.defaults())) {
            // The source is fenced only once the target has been shown to hold the keys.
            for (String step : List.of("wrote", "verifying")) {
                MigrationOptions crashing = MigrationOptions.defaults().withProgress(line -> {
                    if (line.startsWith(step)) {
                        throw new IllegalStateException("crash");
                    }
                });
                assertThrows(
                        IllegalStateException.class,
                        () -> MetadataMigration.move(
                                MetadataStore.of(source, from), MetadataStore.of(target, to), crashing));
                assertEquals(step.equals("wrote"), canRegister(source));
                assertFalse(canRegister(target));
            }
            assertSucceeds(move(from, to));
            assertFalse(canRegister(source));
            assertTrue(canRegister(target));
        }
    }

    private static boolean canRegister(Coordination client) {
        try (Session session = Await.value(client.openSession(Duration.ofSeconds(20)))) {
            Txn txn = Txn.builder()
                    .createEphemeral(MetadataKeys.brokerId(1), new byte[1], session)
                    .build();
            return Await.value(client.commit(txn)).isCommitted();
        }
    }

    private static CommandRun move(String from, String to, String... options) {
        return CommandRun.of(
                Stream.concat(Stream.of("metadata", "move", "--from", from, "--to", to), Stream.of(options))
                        .toArray(String[]::new));
    }

    private static void assertSucceeds(CommandRun run) {
        assertEquals(0, run.exitCode(), run.describe());
    }

    private static void assertFails(String text, CommandRun run) {
        assertEquals(1, run.exitCode(), run.describe());
        assertTrue(run.err().contains(text), run.describe());
    }

    /** Returns the lines between a heading and the next one. */
    static Stream<String> section(String page, String heading) throws IOException {
        return Files.readAllLines(Path.of("../../docs/operations", page)).stream()
                .dropWhile(line -> !line.endsWith("# " + heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("#"));
    }

    /** Runs the commands below a heading, with this test's servers and directories. */
    private void follow(String page, String heading) throws IOException {
        List<String> commands = section(page, heading)
                .filter(line -> line.startsWith("tidemark "))
                .toList();
        assertFalse(commands.isEmpty(), heading);
        for (String command : commands) {
            assertSucceeds(CommandRun.of(
                    Stream.of(command.split(" ")).skip(1).map(this::substitute).toArray(String[]::new)));
        }
    }

    private String substitute(String word) {
        if (word.startsWith("/")) {
            return root + word;
        }
        return word.replaceFirst("^zk://[^/]+", servers.zk(""))
                .replaceFirst("^etcd://[^/]+", servers.etcd(""))
                .replace("local:", "local:" + root);
    }

    private Broker start(int id, String uri) {
        return Broker.start(BrokerConfig.builder()
                .brokerId(id)
                .dataDirectory(root.resolve("data/" + id))
                .coordination(uri)
                .lanes(1)
                .segmentBytes(1 << 20)
                .sessionTtl(Duration.ofSeconds(10))
                .build());
    }

    /** Starts the cluster, stores new records, reads every record acknowledged so far, and stops the cluster. */
    private void writeAndReadAll(int brokerCount, String uri) {
        List<Broker> brokers = new ArrayList<>();
        try {
            for (int id = 1; id <= brokerCount; id++) {
                brokers.add(start(id, uri));
            }
            try (Client client = Client.connect(brokers.get(0).address())) {
                if (acknowledged.isEmpty()) {
                    Await.until(() -> "the brokers to agree on a controller", () -> ClusterViews.agree(brokers));
                    client.admin().createTopic("orders", PARTITIONS, brokerCount);
                }
                write(client);
                assertEquals(acknowledged.stream().sorted().toList(), readAll(client));
            }
        } finally {
            brokers.forEach(Broker::close);
        }
    }

    private void write(Client client) {
        try (Producer producer = client.producer()) {
            for (int i = 0; i < 4 * PARTITIONS; i++) {
                String value = "record-" + acknowledged.size();
                int partition = i % PARTITIONS;
                long offset = producer.send("orders", partition, null, value.getBytes(UTF_8))
                        .join()
                        .offset();
                acknowledged.add(partition + " " + offset + " " + value);
            }
        }
    }

    private List<String> readAll(Client client) {
        List<String> read = new ArrayList<>();
        try (Consumer consumer = client.consumer()) {
            consumer.assign("orders");
            Await.until(() -> acknowledged.size() + " records, got " + read, () -> {
                consumer.poll(Duration.ofMillis(20))
                        .forEach(record -> read.add(record.partition() + " " + record.offset() + " "
                                + new String(Objects.requireNonNull(record.value()), UTF_8)));
                return read.size() >= acknowledged.size();
            });
        }
        return read.stream().sorted().toList();
    }
}
