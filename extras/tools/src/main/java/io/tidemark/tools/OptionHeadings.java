package io.tidemark.tools;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Lists the security options for the coordination service below those of a command's task. A picocli group would have
 * a heading too, but it also changes how the options are parsed.
 */
final class OptionHeadings {
    private static final Pattern SECURITY = Pattern.compile("--(from-|to-)?(credentials-file|tls(-.+)?)");

    private OptionHeadings() {}

    /** Changes the help of a command and of its present subcommands. */
    static void addTo(CommandLine root) {
        Map<String, IHelpSectionRenderer> sections = new LinkedHashMap<>(root.getHelpSectionMap());
        sections.put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, OptionHeadings::render);
        root.setHelpSectionMap(sections);
    }

    private static String render(Help help) {
        List<OptionSpec> options = help.commandSpec().options();
        List<OptionSpec> security = options.stream()
                .filter(option -> SECURITY.matcher(option.longestName()).matches())
                .toList();
        if (security.isEmpty()) {
            return help.optionList();
        }
        List<OptionSpec> others =
                options.stream().filter(option -> !security.contains(option)).toList();
        return help.optionListExcludingGroups(others)
                + help.createHeading("%nLogin and TLS for the coordination service:%n")
                + help.optionListExcludingGroups(security);
    }
}
