package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each user error produces an exit code and one line with the problem, its location and a remedy. */
class CommandErrorsTest {
    @TempDir
    Path directory = Path.of("");

    @Test
    void shouldExplainWrongUsage() {
        assertUsage("tidemark: missing command; see 'tidemark --help'");
        assertUsage(
                "tidemark topic: missing command: create, list, describe, add-partitions, alter, delete, "
                        + "delete-records, reassign, elect-preferred or elect-unclean; see 'tidemark topic --help'",
                "topic");
        assertUsage(
                "tidemark log: missing command: dump, verify, recover, salvage, backup or downgrade;"
                        + " see 'tidemark log --help'",
                "log");
        assertUsage("tidemark: Unmatched argument at index 0: 'nonsense'; see 'tidemark --help'", "nonsense");
        assertUsage("tidemark demo: Unknown option: '--nonsense'; see 'tidemark demo --help'", "demo", "--nonsense");
        assertUsage(
                "tidemark log: Unmatched argument at index 1: 'vrify' (did you mean 'verify'?); see 'tidemark log"
                        + " --help'",
                "log",
                "vrify");
        assertUsage(
                "tidemark log dump: Unknown option: '--record' (did you mean '--records'?); see 'tidemark log dump"
                        + " --help'",
                "log",
                "dump",
                "--record",
                "x");
        assertUsage(
                "tidemark broker: missing setting: specify --data, or set data.directory in the "
                        + "--config file; see 'tidemark broker --help'",
                "broker",
                "--id",
                "1");
        assertUsage(
                "tidemark produce: missing topic: specify TOPIC or --topic; see 'tidemark produce --help'",
                "produce",
                "--brokers",
                "127.0.0.1:1");
        assertUsage(
                "tidemark consume: an offset requires a partition: from=17; specify it with "
                        + "--partition; see 'tidemark consume --help'",
                "consume",
                "--brokers",
                "127.0.0.1:1",
                "--topic",
                "t",
                "--from",
                "17");
        assertUsage(
                "tidemark consume: --from must be beginning, end, an offset or a time such as 2026-01-31T08:00:00Z"
                        + " or 15m: from=-1; see 'tidemark consume --help'",
                "consume",
                "--brokers",
                "127.0.0.1:1",
                "--topic",
                "t",
                "--from=-1");
    }

    @Test
    void shouldRejectBrokersTogetherWithCoordination() {
        CommandRun both = CommandRun.of("topic", "list", "--brokers", "h:1", "--coordination", "zk://h:1/");
        assertEquals(2, both.exitCode());
        assertTrue(both.err().contains("mutually exclusive"), both.describe());
    }

    @Test
    void shouldNotQuoteThePasswordOfAConnectionString() {
        CommandRun run = CommandRun.of("coordination", "check", "host=127.0.0.1", "password=hush");
        assertTrue(run.exitCode() == 2 && !run.err().contains("hush"), run.describe());
    }

    @Test
    void shouldListAllProblemsOfTheDemo() {
        assertUsage(
                "tidemark demo: --brokers must be between 1 and 9: brokers=0; --records must be "
                        + "between 4000 and 50000000: records=10; --record-size must be between 32 and 60000: "
                        + "recordSize=5; --coordination must be zk, etcd, postgresql, local, or a URI such as "
                        + "zk://HOST:PORT/PATH: coordination=x; see 'tidemark demo --help'",
                "demo",
                "--brokers",
                "0",
                "--records",
                "10",
                "--record-size",
                "5",
                "--coordination",
                "x");
        assertUsage(
                "tidemark demo: --kill follower needs two brokers or more: brokers=1; see 'tidemark demo --help'",
                "demo",
                "--brokers",
                "1",
                "--kill",
                "follower");
    }

    @Test
    void shouldExplainFilesThatCannotBeUsed() throws IOException {
        Path absent = directory.resolve("absent");
        assertFailure(
                "tidemark demo: cannot read the input: file=" + absent
                        + ", cause=no such file or directory; specify a text file with --input",
                "demo",
                "--input",
                absent.toString());
        assertFailure("tidemark log dump: no such file or directory: path=" + absent, "log", "dump", absent.toString());
        assertFailure(
                "tidemark log dump: no .log file in it or in its directories; specify a broker's data"
                        + " directory: path=" + directory,
                "log",
                "dump",
                directory.toString());
        assertFailure(
                "tidemark broker: cannot read the configuration: file=" + absent
                        + ", cause=no such file or directory; correct --config",
                "broker",
                "--config",
                absent.toString());
        assertFailure(
                "tidemark demo: cannot write the result: file=" + absent.resolve("r.json")
                        + "; specify a file in a writable directory with --json",
                "demo",
                "--json",
                absent.resolve("r.json").toString());
        Path full = Files.createDirectory(directory.resolve("full"));
        Files.writeString(full.resolve("something"), "x");
        assertFailure(
                "tidemark demo: the directory is not empty: directory=" + full + "; specify a new or empty directory",
                "demo",
                "--keep",
                full.toString());
        Path file = full.resolve("something");
        assertFailure(
                "tidemark demo: not a directory: path=" + file + "; specify a new or empty directory",
                "demo",
                "--keep",
                file.toString());
        assertEquals("x", Files.readString(file));
    }

    @Test
    void shouldReportBrokerConfigurationErrors() throws IOException {
        Path config = Files.writeString(directory.resolve("b.properties"), "broker.id=1\nnonsense=2\nport=http\n");
        CommandRun run = CommandRun.of(
                "broker",
                "--config",
                config.toString(),
                "--data",
                directory.resolve("d").toString(),
                "--coordination",
                "local:");
        assertEquals(1, run.exitCode(), run.describe());
        assertOneLine(run);
        assertTrue(run.err().contains("unknown key: key=nonsense"), run.describe());
        assertTrue(run.err().contains("port must be a whole number: port=http"), run.describe());
        assertFalse(Files.exists(directory.resolve("d")));
    }

    @Test
    void shouldRejectLiteralSecretsOnTheCommandLine() {
        for (String setting : List.of(
                "ssl.keystore.password=s3cret",
                "ssl.key.password=s3cret",
                "ssl.truststore.password=s3cret",
                " sasl.password =s3cret",
                "sasl.jaas.config=Module required username=\"${env:U}\" password=\"s3cret\";")) {
            for (String option : List.of("--set", "--override")) {
                CommandRun run = CommandRun.of("broker", option, setting);
                assertEquals(2, run.exitCode(), run.describe());
                assertTrue(run.err().contains("password.file, the value '${env:NAME}'"), run.describe());
                assertFalse(run.describe().contains("s3cret"), run.describe());
            }
        }
    }

    @Test
    void shouldAcceptReferencesToSecretsAndReleasedKeys() {
        for (String setting : List.of(
                "sasl.password=${env:PATH}",
                "sasl.password.file=password",
                "coordination.password=s3cret",
                "sasl.jaas.config=Module required username=\"u\" password=\"${env:PATH}\";")) {
            CommandRun run = CommandRun.of("broker", "--set", setting);
            assertTrue(run.err().contains("missing setting: specify --id"), run.describe());
        }
    }

    @Test
    void shouldShowTheStackTraceOnlyOnRequest() {
        CommandRun run = CommandRun.of(
                "log", "dump", "--debug", directory.resolve("absent").toString());
        assertEquals(1, run.exitCode());
        assertTrue(run.err().contains("\tat io.tidemark.tools.verify.LogDump.print"), run.describe());
    }

    @Test
    void shouldHelp() {
        for (List<String> command : List.of(
                List.<String>of(),
                List.of("broker"),
                List.of("topic"),
                List.of("topic", "create"),
                List.of("topic", "list"),
                List.of("topic", "describe"),
                List.of("produce"),
                List.of("consume"),
                List.of("log"),
                List.of("log", "dump"),
                List.of("demo"))) {
            CommandRun run = run(command, "--help");
            assertEquals(0, run.exitCode(), run.describe());
            String name = String.join(" ", command).isEmpty() ? "tidemark" : "tidemark " + String.join(" ", command);
            assertTrue(run.out().startsWith("Usage: " + name + " "), run.describe());
            assertEquals("", run.err());
        }
        CommandRun version = CommandRun.of("--version");
        assertEquals(0, version.exitCode());
        assertTrue(
                version.out()
                        .matches("tidemark \\d+\\.\\d+\\.\\d+\\S*\\Rjava .*\\Rcommit (\\p{XDigit}{7,8}|unknown)\\R"),
                version.describe());
    }

    private static void assertUsage(String expected, String... args) {
        CommandRun run = CommandRun.of(args);
        assertEquals(expected + System.lineSeparator(), run.err());
        assertEquals(2, run.exitCode());
        assertEquals("", run.out());
    }

    private static void assertFailure(String expected, String... args) {
        CommandRun run = CommandRun.of(args);
        assertEquals(expected + System.lineSeparator(), run.err());
        assertEquals(1, run.exitCode());
        assertEquals("", run.out());
    }

    private static void assertOneLine(CommandRun run) {
        assertEquals(1, run.err().lines().count(), run.describe());
    }

    private static CommandRun run(List<String> command, String last) {
        List<String> args = new java.util.ArrayList<>(command);
        args.add(last);
        return CommandRun.of(args.toArray(String[]::new));
    }
}
