package io.tidemark.tools.check;

import io.tidemark.tools.cli.CommandGroup;
import picocli.CommandLine.Command;

/** The {@code tidemark coordination} command group. */
@Command(
        name = "coordination",
        description = "Checks a coordination service, or runs and changes an embedded one.",
        subcommands = {CoordinationCheckCommand.class, CoordinationServeCommand.class, MembersCommand.class})
public final class CoordinationCommand extends CommandGroup {}
