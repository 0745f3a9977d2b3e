package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.CommandHeadings.Heading;
import io.tidemark.tools.system.Terminal;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/** The headings above the commands in the help. */
final class CommandHeadingsTest {
    private static final String HELP_COMMAND = "(?m)^  ([a-z-]+) ";

    @Test
    void shouldPutEveryCommandUnderExactlyOneHeading() {
        List<String> visible = parser().getSubcommands().values().stream()
                .filter(command -> !command.getCommandSpec().usageMessage().hidden())
                .map(CommandLine::getCommandName)
                .sorted()
                .toList();

        List<String> listed = CommandHeadings.ALL.stream()
                .flatMap(heading -> heading.commands().stream())
                .sorted()
                .toList();

        assertEquals(visible, listed, "list each command once in CommandHeadings.ALL");
    }

    @Test
    void shouldPrintTheCommandsUnderTheirHeadings() {
        assertEquals(CommandHeadings.ALL, headings(commandList(parser()), "(?m)^ (?=[A-Z])", HELP_COMMAND));
    }

    @Test
    void shouldKeepThePlainListOfASubcommand() {
        String list = commandList(parser("log").getSubcommands().get("log"));

        assertEquals(List.of("dump", "verify", "recover", "salvage", "backup", "downgrade"), find(HELP_COMMAND, list));
    }

    /** Splits a text before each title, and returns the parts that list commands. */
    private static List<Heading> headings(String text, String beforeTitle, String command) {
        return Stream.of(text.split(beforeTitle, -1))
                .map(part -> new Heading(
                        part.split(":?\\R", 2)[0],
                        find(command, part).stream().distinct().toList()))
                .filter(heading -> !heading.commands().isEmpty())
                .toList();
    }

    private static String commandList(CommandLine command) {
        return find("(?s)\\RCommands:\\R(.*?)\\RExamples:", command.getUsageMessage(Ansi.OFF))
                .get(0);
    }

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static CommandLine parser(String... args) {
        PrintStream none = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
        return Tidemark.commandLine(
                new Terminal(InputStream.nullInputStream(), none, none, false, /* isPiped= */ false), Map.of(), args);
    }
}
