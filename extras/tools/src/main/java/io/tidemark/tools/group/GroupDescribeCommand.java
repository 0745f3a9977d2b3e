package io.tidemark.tools.group;

import io.tidemark.client.Client;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.cli.JsonText;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark group describe}. */
@Command(
        name = "describe",
        description =
                "Shows a group's members, committed offsets and lag, who assigns its partitions, and which are moving.")
final class GroupDescribeCommand extends ClientCommand implements Runnable {

    @Parameters(paramLabel = "GROUP", description = "The group id.")
    private String group = "";

    @Option(names = "--json", description = "Print a JSON object.")
    private boolean json;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            GroupReport report = GroupReport.read(client, group);
            if (json) {
                JsonText.print(out(), report::writeJson);
            } else {
                report.printTable(out());
            }
        }
    }
}
