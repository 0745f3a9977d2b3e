package io.tidemark.tools;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Groups the commands in {@code tidemark --help} by what a user wants to do. The manual uses the same headings. */
final class CommandHeadings {
    /** A heading and the names of the commands below it, in the order of the help. */
    record Heading(String title, List<String> commands) {}

    static final List<Heading> ALL = List.of(
            new Heading(
                    "Write and read records",
                    List.of("topic", "produce", "consume", "group", "dead-letters", "transaction")),
            new Heading("Run a cluster", List.of("broker", "cluster", "backup", "user", "coordination", "metadata")),
            new Heading("Inspect and salvage logs", List.of("log", "remote")),
            new Heading("Test and measure", List.of("demo", "perf", "drill", "soak", "simulate")),
            new Heading("Set up your shell", List.of(CompletionCommand.NAME)));

    private CommandHeadings() {}

    /** Replaces the list of commands in the root's help. The help of a subcommand keeps picocli's plain list. */
    static void addTo(CommandLine root) {
        UsageMessageSpec usage = root.getCommandSpec().usageMessage();
        Map<String, IHelpSectionRenderer> sections = new LinkedHashMap<>(usage.sectionMap());
        sections.put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, CommandHeadings::render);
        usage.sectionMap(sections);
    }

    private static String render(Help help) {
        StringBuilder text = new StringBuilder();
        for (Heading heading : ALL) {
            Map<String, Help> commands = new LinkedHashMap<>();
            for (String name : heading.commands()) {
                Help command = help.subcommands().get(name);
                // If the arguments name a command, the parser has only that one.
                if (command != null) {
                    commands.put(name, command);
                }
            }
            if (!commands.isEmpty()) {
                text.append(help.createHeading(" @|underline %s:|@%n", heading.title()));
                text.append(help.commandList(commands));
            }
        }
        return text.toString();
    }
}
