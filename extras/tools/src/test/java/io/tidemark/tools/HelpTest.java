package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.system.Terminal;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/** The help, its examples, and shell completion. */
final class HelpTest {
    @Test
    @Tag("slow")
    void shouldShowExamplesThatParseForEveryCommand() {
        checkExamples(parser());
    }

    private static void checkExamples(CommandLine command) {
        String name = command.getCommandSpec().qualifiedName();
        String[] sections = command.getUsageMessage(Ansi.OFF).split("(?m)^Examples:\\R", -1);
        assertEquals(2, sections.length, name);
        List<String> examples =
                sections[1].lines().takeWhile(line -> !line.isEmpty()).toList();
        assertFalse(examples.isEmpty(), name);
        if (command.getSubcommands().isEmpty()) {
            for (String example : examples) {
                String[] args = example.replaceFirst(".*?tidemark ", "")
                        .replaceFirst("( [<>] .*|\\)\")$", "")
                        .split(" ", -1);
                List<CommandLine> parsed = parser(args).parseArgs(args).asCommandLineList();
                assertEquals(
                        name, parsed.get(parsed.size() - 1).getCommandSpec().qualifiedName());
            }
        }
        command.getSubcommands().values().stream()
                .filter(child -> !child.getCommandSpec().usageMessage().hidden())
                .forEach(HelpTest::checkExamples);
    }

    @Test
    void shouldDescribeTheBrokersOptionsAsTheirKeys() {
        String help = parser("broker").getSubcommands().get("broker").getUsageMessage(Ansi.OFF);

        assertTrue(help.replaceAll("\\s+", " ").contains("Range: -1 to 65535. Default: -1."), help);
        // picocli prints this for an unknown key.
        assertFalse(help.contains("null"), help);
    }

    @Test
    void shouldAcceptHelpAndVersionAsCommands() {
        CommandLine root = parser();
        Map.of(
                        "help", "--help",
                        "version", "--version",
                        "help version", "--help",
                        "help topic create", "topic create --help",
                        "topic reassign help plan", "topic reassign plan --help",
                        "broker help", "broker --help",
                        "help topic delete -- orders", "topic delete --help",
                        "topic create help", "topic create help",
                        "consume version", "consume version",
                        "broker --data help", "broker --data help")
                .forEach((typed, meant) ->
                        assertEquals(meant, String.join(" ", HelpWords.translate(root, typed.split(" ", -1)))));
        assertEquals(CommandRun.of("log", "--help"), CommandRun.of("log", "help"));
    }

    @ParameterizedTest
    @CsvSource({"produce, --brokers, 7", "topic create, --partitions, 7", "metadata move, --live, 14"})
    void shouldListTheOptionsForTheCoordinationServiceApart(String command, String ownOption, int count) {
        String help = CommandRun.of((command + " --help").split(" ", -1)).out();
        String[] sections = help.split("Login and TLS for the coordination service:", -1);

        assertTrue(sections[0].contains("\n      " + ownOption), help);
        assertFalse(sections[0].contains("\n      --tls"), help);
        assertEquals(
                count,
                sections[1].lines().filter(line -> line.startsWith("      --")).count(),
                help);
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void shouldCompleteInBash(@TempDir Path directory) throws Exception {
        String script = CommandRun.of("completion").out();
        assertFalse(script.contains("compopt"), "zsh and Bash 3.2 lack it");
        assertTrue(script.contains("-o default tidemark"), "the shell completes file names");
        Files.writeString(directory.resolve("script"), script + """
                try() {
                  COMP_WORDS=(tidemark "$@"); COMP_CWORD=$#; COMP_LINE="tidemark $*"; COMPREPLY=()
                  _complete_tidemark
                  (IFS=,; echo "${COMPREPLY[*]}")
                }
                try pro
                try demo
                try topic add-
                try topic reassign th
                try consume orders --with-o
                try produce orders --compression z
                """);
        Process bash = new ProcessBuilder("bash", "script")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();

        assertEquals(
                List.of("produce", "demo", "add-partitions", "throttle", "--with-offsets", "zstd"),
                new String(bash.getInputStream().readAllBytes(), UTF_8).lines().toList());
        assertTrue(CommandRun.of("completion", "fish").err().contains("only for bash and zsh"));
    }

    @Test
    void shouldBuildOnlyTheCalledCommandOfAGroupWithTheSameHelp() {
        CommandLine whole = parser().getSubcommands().get("topic");
        CommandLine narrow = parser("topic", "list").getSubcommands().get("topic");

        assertEquals(List.of("list"), List.copyOf(narrow.getSubcommands().keySet()));
        assertEquals(
                whole.getSubcommands().get("list").getUsageMessage(),
                narrow.getSubcommands().get("list").getUsageMessage());
    }

    private static CommandLine parser(String... args) {
        PrintStream none = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
        return Tidemark.commandLine(
                new Terminal(InputStream.nullInputStream(), none, none, false, /* isPiped= */ false), Map.of(), args);
    }
}
