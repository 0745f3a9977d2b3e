package io.tidemark.tools.group;

import io.tidemark.tools.cli.CommandGroup;
import picocli.CommandLine.Command;

/** The {@code tidemark group} command group. */
@Command(
        name = "group",
        description = "Lists, describes, resets and deletes consumer groups. 'group list --long' shows who is behind.",
        subcommands = {
            GroupListCommand.class,
            GroupDescribeCommand.class,
            GroupResetOffsetsCommand.class,
            GroupDeleteCommand.class
        })
public final class GroupCommand extends CommandGroup {}
