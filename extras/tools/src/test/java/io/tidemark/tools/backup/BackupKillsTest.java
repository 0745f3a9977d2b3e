package io.tidemark.tools.backup;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static io.tidemark.tools.backup.TransactionLoad.GROUP;
import static io.tidemark.tools.backup.TransactionLoad.INPUT;
import static io.tidemark.tools.backup.TransactionLoad.OUTPUT;
import static io.tidemark.tools.backup.TransactionLoad.PARTITIONS;
import static io.tidemark.tools.backup.TransactionLoad.POLL;
import static io.tidemark.tools.backup.TransactionLoad.STATE;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Restore;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.junit.TidemarkCluster;
import io.tidemark.log.TopicPartition;
import io.tidemark.remote.s3.S3Server;
import io.tidemark.remote.s3.SeaweedFs;
import io.tidemark.testing.NeedsEtcd;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.backup.TransactionLoad.Commit;
import io.tidemark.tools.backup.TransactionLoad.Stored;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backs up three broker processes under load, while leaders and the writer get SIGKILL. Then it destroys the cluster
 * with its coordination store, and restores the backup into a new one.
 */
@Tag("slow")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "it starts the commands with env")
@NeedsEtcd
@Order(1)
final class BackupKillsTest {
    private static final Pattern POINT =
            Pattern.compile("\"lastPoint\":\"([^\"]+)\",\"completeUpTo\":\"([^\"]+)\".*\"behind\":\\[(]?)");

    private final List<ChildProcess> commands = new ArrayList<>();
    private final List<Server> brokers = new ArrayList<>();

    @TempDir
    Path directory;

    private String location;
    private String addresses;

    @BeforeEach
    void createLocation() throws IOException {
        Files.createDirectories(directory.resolve("backup"));
    }

    /** What the old cluster had committed when it was destroyed. */
    private record History(List<Commit> commits, Set<Stored> output) {}

    /** A line of the writer's output. A point is whole if nothing in it is behind. */
    private record Point(Instant time, Instant completeUpTo, boolean isWhole) {}

    @AfterEach
    void stop() {
        commands.forEach(ChildProcess::kill);
        commands.forEach(command -> assertTrue(command.awaitEnd(DEADLINE)));
    }

    @Test
    void shouldRestoreALostClusterFromADirectory() {
        location = directory.resolve("backup").toString();
        boolean isLong = Boolean.getBoolean("tidemark.long");

        restoreAndCheck(runAndDestroy(isLong ? 2 : 1), isLong ? 15 : 1);
    }

    @Test
    @Tag("long")
    @Timeout(900)
    void shouldRestoreALostClusterFromS3() {
        location = SeaweedFs.shared().newLocation().toString();

        restoreAndCheck(runAndDestroy(5), 4);
    }

    private History runAndDestroy(int kills) {
        Path home = directory.resolve("cluster");
        try (Launcher launcher = Launcher.of(home, Tidemark.class, "-Xmx128m")) {
            startBrokers(launcher);
            try (Client client = Client.connect(addresses);
                    TransactionLoad load = new TransactionLoad(client)) {
                ChildProcess writer = startWriter();
                load.awaitProgress();
                awaitWholePoint(writer);
                for (int i = 0; i < kills; i++) {
                    writer = killLeaderAndWriter(client, load, writer, i);
                }
                awaitCompaction(client);
                awaitWholePoint(writer);
                writer.kill();
                assertTrue(writer.awaitEnd(DEADLINE));
                load.awaitProgress();
                List<Commit> commits = load.stop();
                brokers.forEach(Server::requireNoCrash);
                return new History(commits, read(client, OUTPUT));
            }
        } finally {
            Directories.delete(home);
        }
    }

    private void startBrokers(Launcher launcher) {
        String store = new Ensemble(Ensemble.Backend.ETCD, launcher, 1).start().uri();
        List<Integer> ports = Stream.generate(Ports::findFree).limit(3).toList();
        for (int id = 1; id <= ports.size(); id++) {
            Path data = launcher.home(Launcher.brokerName(id));
            brokers.add(launcher.broker(id, data, store, ports.get(id - 1), List.of("broker")));
        }
        brokers.forEach(Server::start);
        brokers.forEach(broker -> broker.awaitReady(DEADLINE));
        addresses = ports.stream().map(port -> "127.0.0.1:" + port).collect(joining(","));
    }

    /** In turn, the writer dies during the failover, or has to outlast it. Returns the next writer. */
    private ChildProcess killLeaderAndWriter(Client client, TransactionLoad load, ChildProcess writer, int round) {
        Server leader = brokers.get(client.admin()
                        .describeTopic(INPUT)
                        .partitions()
                        .get(round % PARTITIONS)
                        .leader()
                - 1);
        leader.kill();
        if (round % 2 == 0) {
            load.awaitProgress();
            awaitWholePoint(writer);
        }
        assertTrue(writer.isAlive(), writer::tail);
        writer.kill();
        assertTrue(writer.awaitEnd(DEADLINE));
        leader.start();
        ChildProcess next = startWriter();
        leader.awaitReady(DEADLINE);
        leader.process().awaitLine("caught-up", DEADLINE);
        load.awaitProgress();
        awaitWholePoint(next);
        return next;
    }

    private static void awaitCompaction(Client client) {
        try (Consumer consumer =
                client.consumer(TransactionLoad.committedReads().build())) {
            consumer.assign(STATE);
            await("the removal of the first record of " + STATE, () -> {
                List<ConsumedRecord> records = consumer.poll(POLL);
                if (records.isEmpty()) {
                    return false;
                }
                consumer.seekToBeginning();
                return records.get(0).offset() > 0;
            });
        }
    }

    private ChildProcess startWriter() {
        return start("writer", "run", "--interval=300ms", "--work-dir=" + directory.resolve("work"));
    }

    private void awaitWholePoint(ChildProcess writer) {
        Instant now = Instant.now();
        await("a restore point after " + now, () -> {
            assertTrue(writer.isAlive(), writer::tail);
            return points().stream().anyMatch(point -> point.isWhole && point.completeUpTo.isAfter(now));
        });
    }

    private List<Point> points() {
        return POINT.matcher(output("writer"))
                .results()
                .map(line -> new Point(
                        Instant.parse(line.group(1)),
                        Instant.parse(line.group(2)),
                        !line.group(3).isEmpty()))
                .toList();
    }

    private void restoreAndCheck(History history, int earlierPoints) {
        try (TidemarkCluster cluster =
                TidemarkCluster.builder().brokers(3).build().start()) {
            addresses = cluster.addresses();
            Client client = cluster.client();

            // The writer may have uploaded one more point than it has printed.
            boolean isWhole = restore("all").contains("\"behind\":[]");

            List<Point> points = points();
            Instant completeUpTo = points.get(points.size() - 1).completeUpTo;
            Set<Stored> input = read(client, INPUT);
            Set<Stored> output = read(client, OUTPUT);
            checkInput(history, input, completeUpTo, isWhole);
            checkState(client, history, input, completeUpTo, isWhole);
            checkPrefix(history.output, output);
            checkGroup(client, input, output, isWhole);

            List<Point> whole = points.stream().filter(Point::isWhole).toList();
            for (int i = 1; i <= earlierPoints; i++) {
                Point point = whole.get(i * whole.size() / (earlierPoints + 1));
                String name = "earlier-" + i;
                restoreInput(client, name, point.time);
                Set<Stored> earlier = read(client, name).stream()
                        .map(each -> new Stored(INPUT, each.partition(), each.offset(), each.key(), each.value()))
                        .collect(toSet());
                checkInput(history, earlier, point.completeUpTo, true);
            }
        }
    }

    private static Set<Stored> recordsOf(Stream<Commit> commits, String topic) {
        return commits.flatMap(commit -> commit.records().stream())
                .filter(record -> record.topic().equals(topic))
                .collect(toSet());
    }

    /** Each partition has exactly the committed records up to some offset. */
    private static void checkPrefix(Set<Stored> committed, Set<Stored> restored) {
        Map<Integer, Long> last = new HashMap<>();
        restored.forEach(record -> last.merge(record.partition(), record.offset(), Math::max));
        assertNone(
                "records that were not committed there", restored.stream().filter(each -> !committed.contains(each)));
        assertNone(
                "missing records",
                committed.stream()
                        .filter(each ->
                                each.offset() <= last.getOrDefault(each.partition(), -1L) && !restored.contains(each)));
    }

    private static void checkInput(History history, Set<Stored> restored, Instant completeUpTo, boolean isWhole) {
        checkPrefix(recordsOf(history.commits.stream(), INPUT), restored);
        for (Commit commit : history.commits) {
            Set<Stored> records = recordsOf(Stream.of(commit), INPUT);
            if (commit.time().isBefore(completeUpTo)
                    || (isWhole && records.stream().anyMatch(restored::contains))) {
                assertNone(
                        "missing records of a commit at " + commit.time() + ", in a point up to " + completeUpTo,
                        records.stream().filter(record -> !restored.contains(record)));
            }
        }
    }

    /** Compaction may have removed any record but the last of its key. */
    private static void checkState(
            Client client, History history, Set<Stored> input, Instant completeUpTo, boolean isWhole) {
        assertEquals("compact", client.admin().describeTopic(STATE).settings().get("cleanup.policy"));
        Set<Stored> restored = read(client, STATE);
        Set<Stored> committed = recordsOf(history.commits.stream(), STATE);
        Map<String, Long> last = new HashMap<>();
        committed.forEach(record -> last.merge(record.key(), record.offset(), Math::max));
        Set<Stored> inPoint = recordsOf(
                history.commits.stream()
                        .filter(commit -> isWhole
                                ? input.contains(commit.records().get(0))
                                : commit.time().isBefore(completeUpTo)),
                STATE);
        Set<Stored> allowed = isWhole ? inPoint : committed;
        assertNone("state without its input", restored.stream().filter(each -> !allowed.contains(each)));
        assertNone(
                "missing state",
                inPoint.stream().filter(each -> each.offset() == last.get(each.key()) && !restored.contains(each)));
    }

    /** The group reads on from its restored offsets. Each input before them has its output. */
    private static void checkGroup(Client client, Set<Stored> input, Set<Stored> output, boolean isWhole) {
        Map<Integer, Long> offsets = new HashMap<>();
        client.admin()
                .listConsumerGroupOffsets(GROUP)
                .forEach((partition, commit) -> offsets.put(partition.partition(), commit.offset()));
        assertEquals(
                PARTITIONS,
                offsets.values().stream().filter(offset -> offset > 0).count(),
                offsets::toString);
        Set<Stored> rest;
        try (Consumer member =
                client.consumer(TransactionLoad.committedReads().groupId(GROUP).build())) {
            member.subscribe(INPUT);
            rest = readToEnd(member, INPUT, PARTITIONS);
        }
        assertEquals(
                input.stream()
                        .filter(each -> each.offset() >= offsets.get(each.partition()))
                        .collect(toSet()),
                rest);
        Set<String> copied = output.stream().map(Stored::key).collect(toSet());
        assertEquals(output.size(), copied.size(), "an input has several outputs");
        if (isWhole) {
            assertNone(
                    "skipped input",
                    input.stream().filter(each -> !rest.contains(each) && !copied.contains(each.key())));
        }
    }

    private static void assertNone(String what, Stream<Stored> records) {
        assertEquals(List.of(), records.limit(5).toList(), what);
    }

    private static Set<Stored> read(Client client, String topic) {
        try (Consumer consumer =
                client.consumer(TransactionLoad.committedReads().build())) {
            consumer.assign(topic);
            return readToEnd(consumer, topic, consumer.assignment().size());
        }
    }

    private static Set<Stored> readToEnd(Consumer consumer, String topic, int partitions) {
        Map<TopicPartition, Long> ends = consumer.readBarrier(Stream.iterate(0, i -> i + 1)
                .limit(partitions)
                .map(partition -> new TopicPartition(topic, partition))
                .toList());
        Set<Stored> records = new HashSet<>();
        await("the end of " + topic, () -> {
            consumer.poll(POLL).forEach(record -> assertTrue(records.add(Stored.of(record)), record::toString));
            return consumer.assignment().size() == partitions
                    && ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
        });
        return records;
    }

    /** Few points cut through a transaction, so many must be checked. Only S3 needs a process for each. */
    private void restoreInput(Client client, String name, Instant time) {
        if (location.startsWith("s3:")) {
            restore(name, "--topic=" + INPUT, "--as=" + name, "--until-time=" + time);
        } else {
            Restore.Builder restore = Restore.builder(location).topic(INPUT, name);
            restore.until(time).plan(client).run();
        }
    }

    /** Returns the command's result. */
    private String restore(String name, String... options) {
        ChildProcess command = start(name, "restore", options);
        String result = command.awaitLine("{", DEADLINE);
        assertTrue(result.endsWith("\"lost\":[]}"), result);
        return result;
    }

    /** The empty environment keeps the command from the machine's AWS account and its proxy. */
    private ChildProcess start(String name, String command, String... options) {
        List<String> jvm = new ArrayList<>(S3Server.jvmOptions());
        jvm.addAll(List.of("-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Duser.home=" + directory));
        List<String> line = new ArrayList<>(List.of("env", "-i"));
        line.addAll(Processes.java(jvm, Tidemark.class.getName(), "backup", command, location)
                .command());
        line.addAll(List.of("--json", "--brokers=" + addresses));
        line.addAll(List.of(options));
        ChildProcess child = ChildProcess.start(new ChildProcess.Program(name, line, directory.resolve(name + ".log")));
        commands.add(child);
        return child;
    }

    /** Returns the complete lines that the processes of a name have printed. */
    private String output(String name) {
        try {
            String text = Files.readString(directory.resolve(name + ".log"));
            return text.substring(0, text.lastIndexOf('\n') + 1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
