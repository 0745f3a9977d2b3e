package io.tidemark.tools.admin;

import io.tidemark.tools.cli.CommandGroup;
import picocli.CommandLine.Command;

/** The {@code tidemark cluster} command group. */
@Command(
        name = "cluster",
        description = "Describes and rebalances the cluster, and drains brokers."
                + " 'cluster describe --long' shows their disk space.",
        subcommands = {ClusterDescribeCommand.class, ClusterRebalanceCommand.class, ClusterDrainCommand.class})
public final class ClusterCommand extends CommandGroup {}
