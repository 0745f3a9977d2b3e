package io.tidemark.tools.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** The examples in the help, from {@code examples.txt}. Unlike picocli's footer they are not wrapped, so they paste. */
public final class Examples {
    private static final List<String> FIRST_STEPS = List.of("broker", "topic", "produce", "consume");

    private Examples() {}

    /** Adds the section to the help of a command and of its present subcommands. */
    public static void addTo(CommandLine root) {
        Map<String, IHelpSectionRenderer> sections = new LinkedHashMap<>(root.getHelpSectionMap());
        sections.put(UsageMessageSpec.SECTION_KEY_FOOTER_HEADING, help -> render(help) + help.footerHeading());
        root.setHelpSectionMap(sections);
    }

    private static String render(Help help) {
        List<String> examples = of(help.commandSpec(), read());
        String end = System.lineSeparator();
        return examples.isEmpty()
                ? ""
                : examples.stream().collect(Collectors.joining(end + "  ", end + "Examples:" + end + "  ", end));
    }

    /** A command with subcommands shows the first example of each. */
    private static List<String> of(CommandSpec command, List<String> all) {
        if (command.subcommands().isEmpty()) {
            return all.stream()
                    .filter(line -> (line + " ").contains(command.qualifiedName() + " "))
                    .toList();
        }
        return command.subcommands().entrySet().stream()
                .filter(child -> command.parent() != null || FIRST_STEPS.contains(child.getKey()))
                .flatMap(child ->
                        of(child.getValue().getCommandSpec(), all).stream().limit(1))
                .toList();
    }

    private static List<String> read() {
        try (InputStream in = Examples.class.getResourceAsStream("/io/tidemark/tools/examples.txt")) {
            return new String(Objects.requireNonNull(in, "examples.txt").readAllBytes(), UTF_8)
                    .lines()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
