package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.tools.system.Terminal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands as they are typed, against one broker that TIDEMARK_BROKERS names. */
final class TerminalUseTest {
    @TempDir
    static Path directory;

    private static Broker broker;

    @BeforeAll
    static void start() {
        broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .lanes(1)
                // A dump reads the whole of an active segment.
                .segmentBytes(32 << 20)
                .dataDirectory(directory.resolve("data"))
                .coordination("local:")
                .build());
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Test
    void shouldSayThatAnAddressIsFromTheVariableAndPreferTheOption() {
        assertFails(1, "from the environment variable TIDEMARK_BROKERS", runOn("no-port", "", "topic list"));
        assertEquals(
                0,
                runOn("no-port", "", "topic list --brokers", broker.address()).exitCode());
        // An unset shell variable must not select another cluster.
        assertEquals(1, run("", "topic list --brokers", "").exitCode());
    }

    @Test
    void shouldTakeTheTopicEitherWay() {
        succeed("", "topic create topic --topic topic --partitions 1");
        succeed("a\n", "produce topic");
        succeed("b\n", "produce --topic topic topic");

        assertEquals("a\nb\n", succeed("", "consume --max 2 topic --timeout 1m"));
        assertFails(2, "two topics", run("", "produce topic --topic other"));
        assertFails(2, "two topics", run("", "consume --topic other topic"));
        assertFails(2, "other", run("", "topic delete topic --topic other"));
    }

    @Test
    @Tag("slow")
    void shouldStoreSettingsAsPlainNumbers() {
        succeed("", "topic create units --partitions 1 --config retention.ms=7d");
        succeed("", "topic alter units --config retention.bytes=1GiB");

        String described = succeed("", "topic describe units");
        assertTrue(described.contains("retention.bytes=1073741824"), described);
        assertTrue(described.contains("retention.ms=604800000"), described);
        assertFails(1, "could mean months", run("", "topic alter units --config retention.ms=1M"));

        CommandRun mistyped = run("", "topic alter units --reset retention.sm");
        assertEquals(0, mistyped.exitCode(), mistyped::describe);
        assertTrue(mistyped.err().contains("did you mean 'retention.ms'"), mistyped::describe);
        assertEquals(described, succeed("", "topic describe units"));
    }

    @Test
    void shouldIgnoreBlankLinesOnlyAtTheEndOfKeyedInput() {
        succeed("", "topic create keyed --partitions 1");
        String produce = "produce keyed --key-separator :";

        CommandRun trailing = run("\uFEFFa:1\r\n\r\n \t\n\n", produce);
        assertEquals(0, trailing.exitCode(), trailing::describe);
        assertTrue(trailing.err().contains("lines=3"), trailing::describe);
        succeed("\uFEFF\r\n", produce);
        assertFails(1, "no key separator: line=2", run("b:2\n\n\nc:3\n", produce));
        assertFails(1, "a backslash and a t", run("b\t2\n", "produce keyed --key-separator \\t"));
        succeed("\t\n\n", "produce keyed --key-separator \t");
        succeed("\n", "produce keyed --keep-cr");

        assertEquals(
                List.of("a\t1", "b\t2", "\t", "\t"),
                succeed("", "consume keyed --with-offsets --max 4 --timeout 1m")
                        .lines()
                        .map(line -> line.split("\t", 4)[3])
                        .toList());
    }

    @Test
    @Tag("slow")
    void shouldChangeNothingForAPlanWithAMistake() throws IOException {
        succeed("", "topic create moved --partitions 2");
        Map<String, String> mistakes = Map.of(
                entry("movd", 0, "1"), "unknown topic: topic=movd",
                entry("no name", 0, "1"), "nothing was changed",
                entry("moved", 2, "1"), "unknown partition",
                entry("moved", 0, "1"), "listed twice",
                entry("moved", 1, "1,1"), "named twice",
                entry("moved", 1, "1,9"), "broker=9");

        for (var mistake : mistakes.entrySet()) {
            Path plan = Files.writeString(
                    directory.resolve("plan.json"),
                    "{\"partitions\":[" + entry("moved", 0, "1") + "," + mistake.getKey() + "]}");
            CommandRun run = run("", "topic reassign start --throttle 1MiB --plan", plan.toString());
            assertFails(1, mistake.getValue(), run);
            assertEquals("", run.out());
        }
        Path empty = Files.writeString(directory.resolve("empty.json"), "{\"partitions\":[]}");
        CommandRun nothing = run("", "topic reassign start --throttle 1MiB --plan", empty.toString());
        assertEquals(0, nothing.exitCode(), nothing::describe);
        assertTrue(succeed("", "topic reassign throttle").startsWith("throttle=unset"));
    }

    private static String entry(String topic, int partition, String replicas) {
        return "{\"topic\":\"" + topic + "\",\"partition\":" + partition + ",\"replicas\":[" + replicas + "]}";
    }

    @Test
    void shouldEscapeControlAndDirectionCharacters() throws IOException {
        String controls = "\u001b\u007f\u0085\u009b\u2028\u2029\u061c\u200f\u202e\u2066";
        String value = "é\\" + controls + "x".repeat(3000);
        succeed("", "topic create shown --partitions 1");
        succeed(value, "produce shown");
        String data = directory.resolve("data").toString();
        String json = succeed("", "consume shown --max 1 --json");

        for (String output : List.of(
                json,
                succeed("", "log dump --records --json", data),
                succeed("", "log dump --records --data", data),
                run("", "topic list", controls).err())) {
            assertTrue(output.contains("\\u202e"), output);
            assertFalse(output.chars().anyMatch(c -> controls.indexOf(c) >= 0), output);
        }
        List<String> tokens = new ArrayList<>();
        try (JsonParser parser = new JsonFactory().createParser(json)) {
            while (parser.nextToken() != null) {
                tokens.add(parser.getText());
            }
        }
        assertTrue(tokens.contains(value), json);
    }

    @Test
    void shouldKeepAnArgumentThatStartsWithAnAtSign() throws IOException {
        succeed("", "topic create mails --partitions 1");
        succeed("ann@example.com@@hello\n", "produce mails --key-separator @@");
        assertEquals("hello\n", succeed("", "consume mails --max 1"));

        String file = "@" + Files.writeString(directory.resolve("arguments"), "--json");
        assertFails(2, file, run("", "topic list", file));
    }

    // The launcher says which stream is a terminal.
    @Test
    @Tag("slow")
    void shouldEscapeARecordOnlyOnATerminal() throws Exception {
        String record = "a\t\u001b[2J\u009b\n";
        succeed("", "topic create builds --partitions 1");
        succeed(record, "produce builds");

        assertEquals("a\t\\u001b[2J\\u009b\n", consumeInProcess("builds", true));
        assertEquals(record, consumeInProcess("builds", false));
    }

    private static String consumeInProcess(String topic, boolean isScreen) throws Exception {
        List<String> options = List.of("-Dtidemark.screen=" + isScreen, "-Dtidemark.interactive=true");
        Process process = Processes.java(
                        options, Tidemark.class.getName(), "consume", topic, "--max=1", "--brokers", broker.address())
                .redirectErrorStream(false)
                .start();
        String out = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, process.waitFor());
        return out;
    }

    private static void assertFails(int exitCode, String expected, CommandRun run) {
        assertEquals(exitCode, run.exitCode(), run::describe);
        assertTrue(run.err().contains(expected), run::describe);
    }

    private static String succeed(String input, String command, String... more) {
        CommandRun run = run(input, command, more);
        assertEquals(0, run.exitCode(), run::describe);
        return run.out();
    }

    private static CommandRun run(String input, String command, String... more) {
        return runOn(broker.address(), input, command, more);
    }

    private static CommandRun runOn(String variable, String input, String command, String... more) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Terminal terminal = new Terminal(
                new ByteArrayInputStream(input.getBytes(UTF_8)),
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8),
                false,
                /* isPiped= */ false);
        List<String> args = new ArrayList<>(List.of(command.split(" ", -1)));
        args.addAll(List.of(more));
        int exitCode = Tidemark.run(terminal, Map.of("TIDEMARK_BROKERS", variable), args.toArray(String[]::new));
        return new CommandRun(exitCode, out.toString(UTF_8), err.toString(UTF_8));
    }
}
