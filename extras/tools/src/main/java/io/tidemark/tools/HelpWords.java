package io.tidemark.tools;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;

/** Accepts {@code help} and {@code version} as commands, as in {@code help topic create} and {@code topic help}. */
final class HelpWords {
    private static final List<String> WORDS = List.of("help", "version");

    private HelpWords() {}

    /** Rewrites such a word to its option. A command with parameters keeps the word, since it may name a topic. */
    static String[] translate(CommandLine root, String... args) {
        List<String> path = new ArrayList<>();
        CommandLine command = root;
        String option = null;
        for (String word : args) {
            CommandLine subcommand = command.getSubcommands().get(word);
            if (subcommand != null) {
                path.add(word);
                command = subcommand;
            } else if (option == null
                    && WORDS.contains(word)
                    && command.getCommandSpec().positionalParameters().isEmpty()) {
                option = "--" + word;
            } else {
                break;
            }
        }
        if (option == null) {
            return args;
        }
        path.add(option);
        return path.toArray(String[]::new);
    }
}
