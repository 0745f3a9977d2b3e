package io.tidemark.tools.transaction;

import io.tidemark.client.Client;
import io.tidemark.text.LogText;
import io.tidemark.tools.cli.ClientCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tidemark transaction abort}. */
@Command(name = "abort", description = "Aborts the open transaction of an id in all its partitions.")
final class TransactionAbortCommand extends ClientCommand implements Runnable {

    @Parameters(paramLabel = "ID", description = "The transactional id.")
    private String id = "";

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            client.admin().abortTransaction(id);
            out().println("aborted id=" + LogText.escape(id));
        }
    }
}
