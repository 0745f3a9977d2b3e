package io.tidemark.tools;

import io.tidemark.tools.cli.Subcommand;
import java.util.Locale;
import java.util.regex.Pattern;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tidemark completion}: prints the script for shell completion. */
@Command(
        name = CompletionCommand.NAME,
        description = "Prints a script that completes commands and options in Bash and zsh.")
final class CompletionCommand extends Subcommand implements Runnable {
    static final String NAME = "completion";

    /**
     * picocli completes file names with compopt, which zsh and Bash 3.2 lack, and only for options of type Path.
     * Without these lines, the shell completes file names itself wherever the script offers nothing.
     */
    private static final Pattern FILE_COMPLETION = Pattern.compile("(?m)^.*(compopt.*|# files)\\n");

    /** picocli lists enum constants in upper case, while the help has them in lower case. */
    private static final Pattern CHOICES = Pattern.compile("(?<=_option_args=\\()[\\w\" -]*");

    @Parameters(paramLabel = "SHELL", arity = "0..1", description = "bash or zsh; one script serves both.")
    private String shell = "bash";

    @Override
    public void run() {
        if (!shell.equals("bash") && !shell.equals("zsh")) {
            throw usageError("there is completion only for bash and zsh: shell=" + shell);
        }
        String script = AutoComplete.bash(spec().root().name(), spec().root().commandLine());
        script = FILE_COMPLETION.matcher(script).replaceAll("");
        out().print(CHOICES.matcher(script)
                .replaceAll(choices -> choices.group().toLowerCase(Locale.ROOT)));
    }
}
