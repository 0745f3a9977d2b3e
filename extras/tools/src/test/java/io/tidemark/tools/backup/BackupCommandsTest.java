package io.tidemark.tools.backup;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.CommandRun;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.system.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the backup commands against one broker. */
@Tag("slow")
final class BackupCommandsTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @TempDir
    Path directory;

    private Path location;
    private Broker broker;
    private Client client;

    @BeforeEach
    void createLocation() throws IOException {
        Files.createDirectories(directory.resolve("backup"));
    }

    @BeforeEach
    void start() {
        location = directory.resolve("backup");
        startCluster("first");
        client.admin().createTopic("orders", 1, 1);
        send(10);
    }

    private void startCluster(String name) {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory.resolve(name))
                .coordination("local:memory")
                .build());
        client = broker.client();
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    @Test
    void shouldBringADeletedTopicBackWithItsGroup() {
        client.admin().createTopic("metrics.cpu", 1, 1);
        client.admin().alterConsumerGroupOffsets("billing", Map.of(ORDERS, new OffsetAndMetadata(4)));
        assertOut(run(0, "run --once --keep 12h --exclude metrics.*"), "kept for 12h", "topics    orders", "metrics.*");
        client.admin().deleteTopic("orders");
        assertOut(run(0, "run --once"), "kept for 12h", "deleted   orders, last seen ");

        assertOut(run(0, "restore --topic orders --dry-run"), "orders: 1 partition, 10 offsets", "nothing was changed");
        assertEquals(List.of("metrics.cpu"), client.admin().listTopics());
        assertOut(run(0, "restore --topic orders"), "groups    billing", "this run wrote 10 records");

        assertEquals(
                4,
                client.admin().listConsumerGroupOffsets("billing").get(ORDERS).offset());
        assertTrue(run(1, "restore --topic orders").err().contains("--as"));
    }

    @Test
    void shouldSelectAPointByItsPrintedTime() {
        run(0, "run --once");
        String time = run(0, "describe").out().replaceFirst("(?s).*points +\\S+ to (\\S+),.*", "$1");
        send(5);
        run(0, "run --once");

        CommandRun restore = run(0, "restore --topic orders --as before --json --until-time " + time);

        assertEquals(1, restore.outLines().size());
        assertOut(restore, "\"target\":\"before\",\"point\":\"" + time, "\"dryRun\":false,\"records\":10,\"lost\":[]");
    }

    @Test
    void shouldLeaveTheGroupsAloneOnRequest() {
        client.admin().alterConsumerGroupOffsets("billing", Map.of(ORDERS, new OffsetAndMetadata(4)));
        run(0, "run --once");
        client.admin().deleteTopic("orders");

        assertOut(run(0, "restore --skip-groups"), "restored  1 topic and 0 groups");

        assertEquals(Map.of(), client.admin().listConsumerGroupOffsets("billing"));
    }

    @Test
    void shouldCheckTheAgeOfTheLatestClusterOrOfTheChosenOne() {
        run(0, "run --once");
        String first = last().clusterId();
        broker.close();
        startCluster("second");
        client.admin().createTopic("orders", 1, 1);
        send(1);
        run(0, "run --once");
        String second = last().clusterId();

        assertEquals(2, run(0, "describe --json").outLines().size());
        CommandRun chosen = run(1, "describe --check 0s --cluster " + first.substring(0, 8));
        assertTrue(chosen.err().contains("cluster=" + first), chosen.describe());
        assertFalse(chosen.out().contains(second), chosen.describe());
        assertTrue(run(1, "describe --cluster other").err().contains("no restore point of that cluster"));
        assertTrue(run(1, "restore --topic orders --as old").err().contains("--cluster"));
        assertOut(run(0, "restore --topic orders --as old --cluster " + first), "wrote 10 records");
        run(0, "choose --cluster " + second);
        assertTrue(run(1, "describe --check 0s").err().contains("too far behind: cluster=" + second));
    }

    @Test
    void shouldFailOnceButKeepRunningWhileAPartitionIsBehind() throws Exception {
        try (Producer open =
                client.producer(ProducerConfig.builder().transactionalId("open").build())) {
            open.beginTransaction();
            open.send("orders", null, new byte[1]).get();
            send(1);

            CommandRun once = run(1, "run --once --interval 200ms");
            assertTrue(once.err().contains("incomplete; behind: orders-0"), once.describe());
            assertOut(
                    run(0, "restore --topic orders --as copy --dry-run"),
                    "behind    orders-0",
                    "part of a transaction");

            ChildProcess writer = startWriter();
            try {
                assertTrue(writer.awaitLine("point", DEADLINE).contains("behind: orders-0"), writer::tail);
                open.commitTransaction();
                await("a complete point", () -> last().behind().isEmpty());
            } finally {
                writer.kill();
                assertTrue(writer.awaitEnd(DEADLINE));
            }
        }
    }

    @Test
    void shouldFailAtOnceIfTheLocationCannotBeWritten() throws IOException {
        Files.delete(location);
        assertTrue(run(1, "run --once").err().contains("directory does not exist"));
        assertFalse(Files.exists(location));

        Files.writeString(location, "a file");

        assertTrue(run(1, "run").err().contains("the backup cannot be written"));
    }

    @Test
    void shouldReportDamageWithRemediesThatWork() throws IOException {
        run(0, "run --once");
        Path damaged;
        try (Stream<Path> files = Files.walk(location)) {
            damaged = files.filter(Files::isRegularFile)
                    .max(Comparator.comparing(file -> file.toFile().length()))
                    .orElseThrow();
        }
        send(1);
        run(0, "run --once");
        assertOut(run(0, "verify"), "every restore point is intact");
        byte[] bytes = Files.readAllBytes(damaged);
        bytes[200] ^= 1;
        Files.write(damaged, bytes);

        assertOut(run(1, "verify"), "PROBLEM", "LOST      orders-0, offsets 0 to 9", "--once --full", "--accept-loss");
        assertOut(run(1, "verify --json"), "\"lastPointIntact\":false", "\"fromOffset\":0,\"toOffset\":10");
        assertTrue(run(1, "restore --topic orders --as failed").err().contains("--accept-loss"));
        assertOut(run(0, "restore --topic orders --as rest --accept-loss"), "LOST      orders-0", "wrote 1 record");

        run(0, "run --once --full");
        assertOut(run(0, "restore --topic orders --as whole"), "wrote 11 records");
        run(0, "describe --check 1h");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "it has no SIGTERM")
    void shouldGiveUpTheLeaseAndTheLocalFilesOnSigterm() throws IOException {
        ChildProcess writer = startWriter("--json");
        try {
            await("points of the continuous writer", () -> points() >= 3);
            assertTrue(isLeased());

            writer.terminate();

            assertTrue(writer.awaitEnd(DEADLINE), writer::tail);
        } finally {
            writer.kill();
        }
        assertFalse(isLeased());
        try (Stream<Path> left = Files.list(directory.resolve("work"))) {
            assertEquals(List.of(), left.toList());
        }
        assertFalse(writer.tail().contains("tidemark backup run:"), writer::tail);
    }

    private long points() {
        try (Stream<String> lines = Files.lines(directory.resolve("writer.log"))) {
            return lines.filter(line -> line.startsWith("{\"clusterId\"")).count();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private boolean isLeased() {
        try (RemoteLog journal = RemoteLog.open(last().location())) {
            return journal.describe().positions().keySet().stream().anyMatch(name -> name.startsWith("lease-"));
        }
    }

    private ChildProcess startWriter(String... options) {
        List<String> arguments = arguments("run --interval 200ms");
        arguments.addAll(List.of(options));
        return ChildProcess.start(new ChildProcess.Command(
                "writer", Tidemark.class, List.of("-Xmx128m"), arguments, directory.resolve("writer.log")));
    }

    private BackupDescription last() {
        return Backup.describe(location.toString()).get(0);
    }

    private void send(int count) {
        try (Producer producer = client.producer()) {
            for (int i = 0; i < count; i++) {
                var unused = producer.send("orders", null, "x".repeat(500).getBytes(UTF_8));
            }
        }
    }

    private List<String> arguments(String command) {
        List<String> arguments = new ArrayList<>(List.of(("backup " + command).split(" ", -1)));
        arguments.add(location.toString());
        if (command.startsWith("run")) {
            arguments.add("--work-dir=" + directory.resolve("work"));
        }
        if (command.startsWith("r")) {
            arguments.add("--brokers=" + broker.address());
        }
        return arguments;
    }

    private CommandRun run(int exitCode, String command) {
        CommandRun run = CommandRun.of(arguments(command).toArray(String[]::new));
        assertEquals(exitCode, run.exitCode(), run.describe());
        return run;
    }

    private static void assertOut(CommandRun run, String... parts) {
        for (String part : parts) {
            assertTrue(run.out().contains(part), () -> part + " is missing: " + run.describe());
        }
    }
}
