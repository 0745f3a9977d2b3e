package io.tidemark.tools.transaction;

import io.tidemark.client.Client;
import io.tidemark.client.TransactionDescription;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.cli.JsonText;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark transaction describe}. */
@Command(name = "describe", description = "Shows the last transaction of an id, and its partitions while it is open.")
final class TransactionDescribeCommand extends ClientCommand implements Runnable {

    @Parameters(paramLabel = "ID", description = "The transactional id.")
    private String id = "";

    @Option(names = "--json", description = "Print a JSON object.")
    private boolean json;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            TransactionDescription transaction = client.admin().describeTransaction(id);
            if (json) {
                JsonText.print(out(), out -> TransactionReport.writeWithPartitions(transaction, out));
            } else {
                out().println(TransactionReport.line(transaction));
                transaction
                        .partitions()
                        .forEach(at -> out().println("topic=" + at.topic() + " partition=" + at.partition()));
            }
        }
    }
}
