package io.tidemark.tools.backup;

import io.tidemark.tools.cli.CommandGroup;
import picocli.CommandLine.Command;

/** The {@code tidemark backup} command group. */
@Command(
        name = "backup",
        description = "Backs up the topics and groups of a running cluster, and restores them.",
        subcommands = {
            BackupRunCommand.class,
            BackupDescribeCommand.class,
            BackupVerifyCommand.class,
            BackupRestoreCommand.class,
            BackupChooseCommand.class
        })
public final class BackupCommand extends CommandGroup {}
