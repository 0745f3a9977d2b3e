package io.tidemark.tools.transaction;

import io.tidemark.client.Client;
import io.tidemark.client.TransactionDescription;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.cli.JsonText;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark transaction list}. */
@Command(name = "list", description = "Lists the transactional ids with the state of their last transaction.")
final class TransactionListCommand extends ClientCommand implements Runnable {

    @Option(names = "--open", description = "List only the transactions that have not completed.")
    private boolean onlyOpen;

    @Option(names = "--json", description = "Print a JSON array.")
    private boolean json;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            List<TransactionDescription> listed = client.admin().listTransactions().stream()
                    .filter(transaction -> !onlyOpen || transaction.startedAt() != null)
                    .toList();
            if (json) {
                JsonText.print(out(), out -> {
                    out.writeStartArray();
                    for (TransactionDescription transaction : listed) {
                        out.writeStartObject();
                        TransactionReport.writeFields(transaction, out);
                        out.writeEndObject();
                    }
                    out.writeEndArray();
                });
            } else {
                listed.stream().map(TransactionReport::line).forEach(out()::println);
            }
        }
    }
}
