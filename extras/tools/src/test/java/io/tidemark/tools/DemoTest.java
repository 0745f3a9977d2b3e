package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.testing.OptionalProgram;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.FileLogInputStream;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs a small demo with real processes and kills. */
@Timeout(300)
@Tag("slow")
class DemoTest {
    private static final int RECORDS = 20_000;

    @TempDir
    Path root = Path.of("");

    static Stream<Arguments> kills() {
        return Stream.of(
                        Arguments.of("leader", "etcd", true),
                        Arguments.of("all", "zk", false),
                        Arguments.of("follower", "local", false),
                        Arguments.of("controller", "local", false))
                .limit(Boolean.getBoolean("tidemark.long") ? Long.MAX_VALUE : 1);
    }

    // Also checks that Kafka's classes read the resulting directories and count the same records.
    // EmbeddedDemoTest and ReadmeIT kill a leader on ZooKeeper.
    @ParameterizedTest
    @MethodSource("kills")
    @Tag("long")
    void shouldAccountForEveryRecordWhateverIsKilled(String kill, String coordination, boolean swap)
            throws IOException {
        Path json = root.resolve("result.json");
        Path keep = root.resolve("keep");

        CommandRun run = CommandRun.of(
                "demo",
                "--records",
                Integer.toString(RECORDS),
                "--kill",
                kill,
                "--coordination",
                coordination,
                "--swap=" + swap,
                "--json",
                json.toString(),
                "--keep",
                keep.toString());

        assertEquals(0, run.exitCode(), run.describe());
        String result = Files.readString(json);
        for (String field : List.of(
                "\"ok\" : true",
                "\"sent\" : " + RECORDS,
                "\"acked\" : " + RECORDS,
                "\"read\" : " + RECORDS,
                "\"lost\" : 0",
                "\"duplicated\" : 0",
                "\"outOfOrder\" : 0",
                "\"replicasEqual\" : true")) {
            assertTrue(result.contains(field), field + " in " + result + run.describe());
        }
        assertEquals(swap, result.contains("\"longestGapDuringMoveMs\" : "), result);
        assertFalse(result.contains("\"ackedDuringMove\" : 0"), result);
        assertTrue(run.out().endsWith("result: OK" + System.lineSeparator()), run.describe());
        checkStory(run, kill, swap);
        checkDirectories(keep);
    }

    @Test
    @Tag("long")
    void shouldMoveFromPostgresAndBack() throws IOException {
        OptionalProgram.require(LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        shouldAccountForEveryRecordWhateverIsKilled("leader", "postgresql", true);
    }

    @ParameterizedTest
    @CsvSource({"zk", "etcd", "postgresql"})
    @Tag("long")
    void shouldAccountForEveryRecordAfterARestore(String coordination) {
        if (coordination.equals("postgresql")) {
            OptionalProgram.require(
                    LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        }

        CommandRun run = CommandRun.of("demo", "--restore", "--records=" + RECORDS, "--coordination", coordination);

        assertEquals(0, run.exitCode(), run.describe());
        assertTrue(run.err().contains("the brokers rebuilt the metadata"), run.describe());
    }

    @ParameterizedTest
    @CsvSource({"--coordination=local", "--coordination=zk://127.0.0.1:1/unused", "--swap"})
    void shouldRestoreOnlyItsOwnService(String option) {
        CommandRun run = CommandRun.of("demo", "--restore", option);

        assertEquals(2, run.exitCode(), run.describe());
        assertTrue(run.err().contains("--restore needs"), run.describe());
    }

    @ParameterizedTest
    @CsvSource({"local", "zk://127.0.0.1:1/unused"})
    void shouldSwapOnlyItsOwnServices(String coordination) {
        CommandRun run = CommandRun.of("demo", "--swap", "--coordination", coordination);

        assertEquals(2, run.exitCode(), run.describe());
        assertTrue(run.err().contains("--swap starts its own servers"), run.describe());
    }

    @Test
    @Tag("long")
    void shouldFailOverInOneProcessWithSecurityAndRejectOtherClients() {
        CommandRun run =
                CommandRun.of("demo", "--secure", "--coordination", "local", "--records", Integer.toString(RECORDS));
        assertEquals(0, run.exitCode(), run.describe());
        assertTrue(run.out().contains("rejected     the anonymous client: "), run.describe());
        assertTrue(run.out().contains("principal=CN=reader, right=WRITE, topic=demo"), run.describe());
    }

    @Test
    @Tag("long")
    void shouldRecoverInOneProcessAfterAllBrokersAreKilled() {
        CommandRun run = CommandRun.of(
                "demo",
                "--coordination",
                "local",
                "--records",
                Integer.toString(RECORDS),
                "--record-size",
                "100",
                "--kill",
                "ALL");

        assertEquals(0, run.exitCode(), run.describe());
    }

    private static void checkStory(CommandRun run, String kill, boolean swap) {
        String labels = run.err()
                .lines()
                .map(line -> line.split(" ", 2)[0])
                .filter(List.of("sending", "moved", "killed", "failover", "restarted", "recovered")::contains)
                .collect(Collectors.joining(" "));
        String outage = "killed (failover restarted|restarted failover) recovered";
        assertTrue(labels.matches("sending " + (swap ? "moved moved " : "") + outage), run.describe());
        String expected = switch (kill) {
            case "leader" ->
                "killed +broker (\\d) \\(leader of partitions? 0.*"
                        + "failover +within [^\\n]*broker (?!\\1)\\d took over.*restarted +broker \\1";
            case "controller" -> "killed +broker (\\d) [^\\n]*controller\\).*broker (?!\\1)\\d is the controller";
            case "all" -> "killed +brokers 1, 2 and 3 with.*restarted +brokers 1, 2 and 3.*took over";
            default -> "killed +broker (\\d) \\((?!leader of partitions? 0).*restarted +broker \\1";
        };
        assertTrue(Pattern.compile(expected, Pattern.DOTALL).matcher(run.err()).find(), run.describe());
    }

    private static void checkDirectories(Path keep) throws IOException {
        List<Path> segments = new ArrayList<>();
        for (int broker = 1; broker <= 3; broker++) {
            long records = 0;
            for (int partition = 0; partition < 3; partition++) {
                Path directory = keep.resolve("broker-" + broker).resolve("demo-" + partition);
                records += countByKafka(directory);
                segments.addAll(segments(directory));
            }
            assertEquals(RECORDS, records, "broker " + broker);
        }
        KafkaDump.assertReadable(segments);
        CommandRun dump = CommandRun.of(
                "log", "dump", keep.resolve("broker-1").resolve("demo-0").toString());
        assertEquals(0, dump.exitCode(), dump.describe());
        for (int broker = 1; broker <= 3; broker++) {
            CommandRun verify = CommandRun.of(
                    "log", "verify", keep.resolve("broker-" + broker).toString());
            assertEquals(0, verify.exitCode(), verify.describe());
            assertEquals("", verify.out(), verify.describe());
        }
    }

    private static long countByKafka(Path partition) throws IOException {
        long records = 0;
        long nextOffset = 0;
        for (Path segment : segments(partition)) {
            try (FileRecords file = FileRecords.open(segment.toFile(), false)) {
                long validBytes = 0;
                for (FileLogInputStream.FileChannelRecordBatch batch : file.batches()) {
                    batch.ensureValid();
                    for (Record record : batch) {
                        record.ensureValid();
                        assertTrue(record.offset() >= nextOffset, segment + " at " + record.offset());
                        nextOffset = record.offset() + 1;
                        records++;
                    }
                    validBytes += batch.sizeInBytes();
                }
                assertEquals(Files.size(segment), validBytes, "bytes after the last batch of " + segment);
            }
        }
        return records;
    }

    private static List<Path> segments(Path partition) throws IOException {
        try (Stream<Path> files = Files.list(partition)) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }
    }

    @Test
    @Tag("long")
    void shouldLeaveNoKeysInAnExistingService() throws Exception {
        try (Launcher launcher = Launcher.of(root, Tidemark.class)) {
            String address = "127.0.0.1:"
                    + new Ensemble(Ensemble.Backend.ZK, launcher, 1).start().port(1);

            CommandRun run = CommandRun.of(
                    "demo",
                    "--brokers",
                    "1",
                    "--records",
                    Integer.toString(RECORDS),
                    "--coordination",
                    "zk://" + address + "/some/where");

            assertEquals(0, run.exitCode(), run.describe());
            ZooKeeper client = new ZooKeeper(address, 10_000, event -> {});
            try {
                assertEquals(List.of(), client.getChildren("/some/where", false));
            } finally {
                client.close();
            }
        }
    }

    @Test
    void shouldCleanUpWhenTheServiceIsUnreachable() {
        CommandRun run = CommandRun.of("demo", "--coordination", "zk://127.0.0.1:1/nobody", "--records", "5000");

        assertEquals(1, run.exitCode(), run.describe());
        assertTrue(
                run.err().contains("tidemark demo: the coordination service is unavailable: uri=zk://127.0.0.1:1/"),
                run.describe());
        assertFalse(run.err().contains("\tat "), run.describe());
        Matcher directory = Pattern.compile("directory (\\S+),").matcher(run.err());
        assertTrue(directory.find(), run.describe());
        assertFalse(Files.exists(Path.of(directory.group(1))), run.describe());
    }
}
