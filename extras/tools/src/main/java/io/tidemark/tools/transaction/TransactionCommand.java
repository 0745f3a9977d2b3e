package io.tidemark.tools.transaction;

import io.tidemark.tools.cli.CommandGroup;
import picocli.CommandLine.Command;

/** The {@code tidemark transaction} command group. */
@Command(
        name = "transaction",
        description = "Lists, describes and aborts transactions.",
        subcommands = {TransactionListCommand.class, TransactionDescribeCommand.class, TransactionAbortCommand.class})
public final class TransactionCommand extends CommandGroup {}
