package io.tidemark.tools.console;

import io.tidemark.tools.cli.CommandGroup;
import picocli.CommandLine.Command;

/** The {@code tidemark dead-letters} command group. */
@Command(
        name = "dead-letters",
        description = "Lists the records that listeners could not handle, and sends them back.",
        subcommands = {DeadLettersListCommand.class, DeadLettersResendCommand.class})
public final class DeadLettersCommand extends CommandGroup {}
