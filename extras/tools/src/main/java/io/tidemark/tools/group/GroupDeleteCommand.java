package io.tidemark.tools.group;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.text.LogText;
import io.tidemark.tools.cli.ClientCommand;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark group delete}. */
@Command(name = "delete", description = "Deletes a group that has no members, and its committed offsets.")
final class GroupDeleteCommand extends ClientCommand implements Runnable {

    @Parameters(paramLabel = "GROUP", description = "The group id.")
    private String group = "";

    @Option(
            names = "--topic",
            paramLabel = "NAME",
            description = "Delete only the offsets of this topic. The group may have members that read other topics.")
    private @Nullable String topic;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            Admin admin = client.admin();
            if (topic == null) {
                admin.deleteConsumerGroup(group);
                out().println("deleted group=" + LogText.escape(group));
            } else {
                admin.deleteConsumerGroupOffsets(group, Partitions.of(admin.describeTopic(topic)));
                out().println("deleted offsets group=" + LogText.escape(group) + " topic=" + topic);
            }
        }
    }
}
