package io.tidemark.tools.log;

import io.tidemark.tools.system.Terminal;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tidemark log}: the group of the commands on log files. */
@Command(name = "log", description = "Looks into log files and recovers them.")
public final class LogCommand implements Runnable {
    @Spec
    private @Nullable CommandSpec spec;

    private LogCommand() {}

    public static CommandLine create(Terminal terminal) {
        return new CommandLine(new LogCommand())
                .addSubcommand(new LogDumpCommand(terminal))
                .addSubcommand(new LogVerifyCommand(terminal))
                .addSubcommand(new LogRecoverCommand(terminal));
    }

    @Override
    public void run() {
        if (spec != null) {
            throw new ParameterException(spec.commandLine(), "a command is missing: dump, verify or recover");
        }
    }
}
