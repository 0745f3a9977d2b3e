package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.tools.system.Terminal;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Generates the manual's tables of commands from the first paragraph of each command's help. */
public final class CommandTables {
    private CommandTables() {}

    /** Returns a table for each heading of the help. */
    public static Map<String, String> generate() {
        PrintStream none = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
        CommandLine root = Tidemark.commandLine(
                new Terminal(InputStream.nullInputStream(), none, none, false, /* isPiped= */ false), Map.of());
        Map<String, String> tables = new HashMap<>();
        for (CommandHeadings.Heading heading : CommandHeadings.ALL) {
            StringBuilder table = new StringBuilder("| Command | Purpose |\n|---|---|\n");
            heading.commands().forEach(name -> addRows(root.getSubcommands().get(name), table));
            tables.put(heading.title(), table.toString());
        }
        return tables;
    }

    private static void addRows(CommandLine command, StringBuilder table) {
        CommandSpec spec = command.getCommandSpec();
        if (spec.usageMessage().hidden()) {
            return;
        }
        if (spec.subcommands().isEmpty()) {
            table.append("| `").append(spec.qualifiedName().substring("tidemark ".length()));
            spec.positionalParameters().forEach(parameter -> table.append(' ').append(label(parameter)));
            String purpose = spec.usageMessage().description()[0].replaceFirst("\\.$", "");
            table.append("` | ").append(purpose).append(" |\n");
        }
        spec.subcommands().values().stream().distinct().forEach(child -> addRows(child, table));
    }

    private static String label(PositionalParamSpec parameter) {
        String label = parameter.paramLabel().replace("|", "\\|") + (parameter.isMultiValue() ? "..." : "");
        return parameter.arity().min() == 0 ? "[" + label + "]" : label;
    }
}
