package io.tidemark.tools.check;

import io.tidemark.tools.cli.CommandGroup;
import picocli.CommandLine.Command;

/** The {@code tidemark coordination} command group. */
@Command(
        name = "coordination",
        description = "Checks a coordination service, or runs an embedded one.",
        subcommands = {CoordinationCheckCommand.class, CoordinationServeCommand.class})
public final class CoordinationCommand extends CommandGroup {}
