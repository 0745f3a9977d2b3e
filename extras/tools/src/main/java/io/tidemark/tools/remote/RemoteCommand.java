package io.tidemark.tools.remote;

import io.tidemark.tools.cli.CommandGroup;
import picocli.CommandLine.Command;

/** The {@code tidemark remote} command group. */
@Command(
        name = "remote",
        description = "Inspects and restores the archive of a standalone log.",
        subcommands = {RemoteDescribeCommand.class, RemoteVerifyCommand.class, RemoteRestoreCommand.class})
public final class RemoteCommand extends CommandGroup {}
