package io.tidemark.tools.group;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumerGroupLags;
import io.tidemark.text.Cells;
import io.tidemark.text.LogText;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.cli.JsonText;
import io.tidemark.tools.cli.Table;
import io.tidemark.tools.system.Machine;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark group list}. */
@Command(name = "list", description = "Lists all consumer groups; with --long, also how far each is behind.")
final class GroupListCommand extends ClientCommand implements Runnable {

    @Option(
            names = {"-l", "--long"},
            description =
                    "Show each group's state, members, total lag in offsets, and the age of its oldest unread record.")
    private boolean isLong;

    @Option(names = "--json", description = "Print a JSON array, of objects with --long.")
    private boolean json;

    @Override
    public void run() {
        try (Client client = cluster.connect()) {
            if (isLong) {
                print(client.admin().consumerGroupLags());
                return;
            }
            List<String> groups = client.admin().listConsumerGroups();
            if (json) {
                JsonText.print(out(), out -> out.writeArray(groups.toArray(String[]::new), 0, groups.size()));
            } else {
                groups.stream().map(LogText::escape).forEach(out()::println);
            }
        }
    }

    private void print(ConsumerGroupLags lags) {
        if (json) {
            JsonText.print(out(), out -> write(out, lags.groups()));
        } else {
            Table table = new Table("llrrl", "group", "state", "members", "lag", "oldest unread");
            lags.groups()
                    .forEach(group -> table.add(
                            group.groupId(), group.state(), group.members(), group.lag(), oldestUnread(group)));
            table.print(out(), err());
        }
        if (!lags.isComplete()) {
            out().flush();
            err().println("warning: groups may be missing, because a coordinator did not reply;"
                    + " check 'cluster describe'");
        }
    }

    private static @Nullable String oldestUnread(ConsumerGroupLags.Group group) {
        Instant oldest = group.oldestUnread();
        return oldest != null
                ? Cells.age(Duration.between(oldest, Machine.now()))
                : Objects.equals(group.lag(), 0L) ? Table.NONE : null;
    }

    private static void write(JsonGenerator json, List<ConsumerGroupLags.Group> groups) throws IOException {
        json.writeStartArray();
        for (ConsumerGroupLags.Group group : groups) {
            json.writeStartObject();
            json.writeStringField("group", group.groupId());
            json.writeStringField("state", group.state());
            json.writeNumberField("members", group.members());
            json.writeObjectField("lag", group.lag());
            JsonText.writeTime(json, "oldestUnread", group.oldestUnread());
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
