package io.tidemark.tools;

import io.tidemark.tools.cli.Subcommand;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tidemark completion}: prints the script for shell completion. */
@Command(
        name = CompletionCommand.NAME,
        description = "Prints a script that completes commands and options in Bash and zsh.")
final class CompletionCommand extends Subcommand implements Runnable {
    static final String NAME = "completion";

    @Parameters(paramLabel = "SHELL", arity = "0..1", description = "bash or zsh; one script serves both.")
    private String shell = "bash";

    @Override
    public void run() {
        if (!shell.equals("bash") && !shell.equals("zsh")) {
            throw usageError("there is completion only for bash and zsh: shell=" + shell);
        }
        out().print(AutoComplete.bash(spec().root().name(), spec().root().commandLine()));
    }
}
