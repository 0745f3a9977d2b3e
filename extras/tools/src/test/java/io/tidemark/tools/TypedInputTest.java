package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TopicDescription;
import io.tidemark.tools.cli.TextFiles;
import io.tidemark.tools.system.Terminal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's names, arbitrary bytes and failing output, against one broker. Latin-1 strings stand for bytes. */
@Tag("slow")
final class TypedInputTest {
    @TempDir
    static Path directory;

    private static Broker broker;
    private static Client client;

    @BeforeAll
    static void start() throws IOException {
        broker = startBroker("data", "num.partitions=1\nlog.roll.hours=1\nunclean.leader.election.enable=TRUE");
        client = Client.connect(broker.address());
    }

    @AfterAll
    static void stop() {
        client.close();
        broker.close();
    }

    @Test
    void shouldApplyTheBrokersDefaultsUnlessTheTopicHasItsOwn() {
        succeed("", "topic create --topic plain");
        succeed(
                "",
                "topic create own --replica-assignment 1,1 --config segment.ms=5000"
                        + " --config unclean.leader.election.enable=False");

        assertEquals(1, describe("plain").partitions().size());
        assertEquals(
                Map.of("segment.ms", "3600000", "unclean.leader.election.enable", "true"),
                describe("plain").settings());
        assertEquals(2, describe("own").partitions().size());
        assertEquals(Map.of("segment.ms", "5000"), describe("own").settings());

        succeed("", "topic alter --topic=own --delete-config segment.ms");
        assertEquals(Map.of("segment.ms", "3600000"), describe("own").settings());
    }

    @Test
    void shouldNotLowerAConfiguredReplicationFactor() throws IOException {
        try (Broker alone = startBroker("alone", "default.replication.factor=2")) {
            String brief = Files.writeString(directory.resolve("brief.properties"), "request.timeout.ms=12000")
                    .toString();
            assertFails(
                    "replicationFactor=2",
                    CommandRun.of("topic", "create", "t", "--brokers", alone.address(), "--command-config", brief));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"flush.messages=1", "flush.messages=10", "durability=fsynced"})
    void shouldAcceptKafkasTopicSettings(String durability) {
        String topic = durability.replace('=', '-');
        succeed(
                "",
                "topic create " + topic + " --config " + durability + " --config min.insync.replicas=1"
                        + " --config cleanup.policy=COMPACT --config message.timestamp.type=CreateTime"
                        + " --config preallocate=true");

        assertEquals(
                NewTopic.Durability.FSYNCED, describe(topic).partitions().get(0).durability());
        assertEquals("compact", describe(topic).settings().get("cleanup.policy"));
        assertEquals("true", describe(topic).settings().get("preallocate"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            min.insync.replicas=2 --min-isr 1     | conflicts with min.isr=1
            min.insync.replica=2                  | (did you mean 'min.insync.replicas'?)
            message.timestamp.type=Now            | [CreateTime, LogAppendTime]
            remote.storage.enable=true            | there is no remote storage
            flush.messages=0                      | choose 1 or more
            """)
    void shouldRejectTopicSettingsThatCannotBeHonoured(String setting, String expected) {
        assertFails(expected, run("", "topic create rejected --config " + setting));
    }

    @Test
    void shouldPreserveEveryByteAndLongLines() {
        StringBuilder input = new StringBuilder();
        for (char c = 0; c <= 0xff; c++) {
            input.append(c);
        }
        input.append("\n\ncrlf\r\n").append("ü".repeat(900_000)).append("\nunterminated");
        succeed("", "topic create bytes");

        succeed(input.toString(), "produce --topic bytes --keep-cr --acks 1");

        assertEquals(
                input + "\n",
                succeed("", "consume --topic bytes --from-beginning --max-messages 6 --timeout-ms 60000"));
    }

    @Test
    void shouldConvertInputFromPowerShell() {
        byte[] input = "\uFEFFa\r\n\u010A\uD83D\uDE00".getBytes(StandardCharsets.UTF_16LE);
        succeed("", "topic create wide");

        succeed(new String(input, ISO_8859_1), "produce wide");

        assertEquals(
                new String("a\n\u010A\uD83D\uDE00\n".getBytes(UTF_8), ISO_8859_1),
                succeed("", "consume wide --from-beginning --max-messages 2 --timeout-ms 60000"));
        assertFails("is not in that encoding", run("\u00FF\u00FEodd", "produce wide"));
    }

    @Test
    void shouldRejectShellSyntaxInEveryPath() {
        for (String key : List.of(
                "data.directory",
                "log.dirs",
                "coordination.next.file",
                "coordination.tls.trust.file",
                "ssl.keystore.location",
                "sasl.credentials.file",
                "authorizer.rules.file",
                "sasl.password.file")) {
            Properties properties = new Properties();
            properties.setProperty(key, "/a # fast");
            String message = assertThrows(IllegalArgumentException.class, () -> BrokerConfig.from(properties))
                    .getMessage();
            assertTrue(message.contains(key.replace("coordination.tls", "tls") + " must be a path without a"), message);
        }
        assertTrue(run("", "topic list --command-config=$HOME/a").err().contains("without variables"));
        assertFails(
                Path.of(System.getProperty("user.home"), "no-such-file").toString(),
                run("", "topic list --command-config=~/no-such-file"));
    }

    @Test
    void shouldPreserveKeysAndReportTheFirstBadLine() {
        succeed("", "topic create keys");

        CommandRun run = run("Müller::a::é\r\nno key\n", "produce --topic keys --key-separator :: --acks -1");

        assertFails("sent 1, acknowledged 1", run);
        assertFails("line=2", run);
        assertTrue(succeed("", "consume --topic keys --with-offsets --max 1").endsWith("\tMüller\ta::é\n"));
        assertFails("line=1", run("x".repeat(2 << 20), "produce --topic keys"));
        assertFails("too long for any broker", run("x".repeat(17 << 20), "produce --topic keys"));
        assertFails("invalid in this locale", run("x", "produce --topic keys --header a=\uFFFD"));
    }

    @Test
    void shouldFailAndCommitNothingWhenOutputFails() throws IOException {
        succeed("", "topic create unprinted");
        succeed("first\nsecond\n", "produce --topic unprinted");
        Path file = save("consumer.properties", "group.id=g\nenable.auto.commit=true\nauto.commit.interval.ms=1");
        String inGroup = "consume --topic unprinted --max 1 --timeout 60 --consumer.config " + file;
        OutputStream closed = OutputStream.nullOutputStream();
        closed.close();

        for (String command : List.of("consume --topic unprinted", inGroup, "topic list", "topic list --help")) {
            assertFails("cannot write to standard output", run("", command, closed));
        }

        assertEquals("first\n", succeed("", inGroup));
        assertEquals("second\n", succeed("", inGroup));
    }

    @Test
    void shouldNotConnectInPlaintextToAnSslAddress() {
        assertFails(
                "set security.protocol=SSL", CommandRun.of("topic", "list", "--broker-list=SSL://" + broker.address()));
    }

    @Test
    void shouldNameTheMisspelledFieldOfAPlan() throws IOException {
        Path plan = save("plan.json", "{\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replcas\":[1]}]}");

        assertFails(
                "entry 1 of " + plan
                        + ": field is missing: field=partitions.replicas, found=[partition, replcas, topic]",
                run("", "topic reassign start --reassignment-json-file " + plan));
    }

    @Test
    void shouldSayToSaveAPlanOrAPasswordAsUtf8() throws IOException {
        Path plan = Files.writeString(directory.resolve("latin.json"), "{\n\"note\":\"für\"}", ISO_8859_1);
        assertFails(
                "file=" + plan + ": line 2 is not UTF-8 (save the file as UTF-8)",
                run("", "topic reassign start --plan " + plan));
        assertFails(
                "standard input cannot be read: line 1 has a zero byte",
                CommandRun.withInput("p\0w\0", "user", "add", "a", "--file=" + directory.resolve("users")));
    }

    private static Broker startBroker(String name, String lines) throws IOException {
        Path file = save(
                name + ".properties",
                "node.id=1\ncoordination=local:\nlog.dirs=" + directory.resolve(name) + "\n" + lines);
        return Broker.start(BrokerConfig.from(TextFiles.properties(file, "--config")));
    }

    /** Saves as Windows PowerShell does, and adds trailing spaces. */
    private static Path save(String name, String text) throws IOException {
        return Files.writeString(
                directory.resolve(name), "\uFEFF" + text.replace("\n", " \r\n"), StandardCharsets.UTF_16LE);
    }

    private static TopicDescription describe(String topic) {
        return client.admin().describeTopic(topic);
    }

    private static void assertFails(String expected, CommandRun run) {
        assertEquals(1, run.exitCode(), run::describe);
        assertTrue(run.err().contains(expected), run::describe);
    }

    private static String succeed(String input, String command) {
        CommandRun run = run(input, command);
        assertEquals(0, run.exitCode(), run::describe);
        return run.out();
    }

    private static CommandRun run(String input, String command) {
        return run(input, command, new ByteArrayOutputStream());
    }

    private static CommandRun run(String input, String command, OutputStream out) {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Terminal terminal = new Terminal(
                new ByteArrayInputStream(input.getBytes(ISO_8859_1)),
                new PrintStream(out, false, UTF_8),
                new PrintStream(err, true, UTF_8),
                false,
                /* isPiped= */ false);
        // Only the last argument may be a path, which may contain spaces.
        String[] parts = command.split(" (?=/)", 2);
        List<String> args = new ArrayList<>(List.of(parts[0].split(" ", -1)));
        args.addAll(List.of(parts).subList(1, parts.length));
        args.addAll(List.of("--bootstrap-server", "PLAINTEXT://" + broker.address()));
        int exitCode = Tidemark.run(terminal, args.toArray(String[]::new));
        String printed = out instanceof ByteArrayOutputStream bytes ? bytes.toString(ISO_8859_1) : "";
        return new CommandRun(exitCode, printed, err.toString(UTF_8));
    }
}
