package io.tidemark.tools.admin;

import io.tidemark.tools.cli.CommandGroup;
import picocli.CommandLine.Command;

/** The {@code tidemark topic} command group. */
@Command(
        name = "topic",
        description = "Creates, lists, describes and changes topics. 'topic list --long' shows what they hold.",
        subcommands = {
            TopicCreateCommand.class,
            TopicListCommand.class,
            TopicDescribeCommand.class,
            TopicAddPartitionsCommand.class,
            TopicAlterCommand.class,
            TopicDeleteCommand.class,
            TopicDeleteRecordsCommand.class,
            ReassignCommand.class,
            TopicElectPreferredCommand.class,
            TopicElectUncleanCommand.class
        })
public final class TopicCommand extends CommandGroup {}
