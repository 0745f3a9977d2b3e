package io.tidemark.tools.group;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetAndTimestamp;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.cli.KafkaOptions;
import io.tidemark.tools.cli.SafeText;
import io.tidemark.tools.system.CommandFailure;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark group reset-offsets}. */
@Command(name = "reset-offsets", description = "Sets the committed offsets of a group that has no members.")
final class GroupResetOffsetsCommand extends ClientCommand implements Runnable {

    @Parameters(paramLabel = "GROUP", description = "The group id.")
    private String group = "";

    @Option(
            names = "--topic",
            paramLabel = "NAME",
            description =
                    "A topic to reset; repeatable (default: all for which the group has offsets, except retry topics).")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--partition", paramLabel = "N", description = "The partition to reset (default: all).")
    private @Nullable Integer partition;

    @Option(
            names = "--to",
            paramLabel = "beginning|end|OFFSET|TIME",
            description = "The new position. Write a time as 2026-01-31T08:00:00Z, or as 15m or 2h for that long ago.")
    private @Nullable String to;

    @Option(
            names = "--shift-by",
            paramLabel = "N",
            description = "Move by this many offsets, back if negative, but not beyond either end of the log.")
    private @Nullable Long shift;

    @Option(names = "--dry-run", description = "Print the new offsets without storing them.")
    private boolean dryRun;

    @Option(names = "--execute", description = "Store the new offsets. This is the default, unlike in Kafka's tool.")
    private boolean execute;

    @Override
    public void run() {
        if (execute && dryRun) {
            throw usageError("specify either --execute or --dry-run");
        }
        Target target = target();
        try (Client client = cluster.connect();
                Consumer consumer = OffsetRange.openReader(client)) {
            Admin admin = client.admin();
            // Only an explicit topic can create a group.
            Map<TopicPartition, OffsetAndMetadata> previous = topics.isEmpty()
                    ? admin.describeConsumerGroup(group).offsets()
                    : admin.listConsumerGroupOffsets(group);
            Set<TopicPartition> selected = select(admin, previous.keySet());
            Map<TopicPartition, OffsetAndMetadata> offsets = new TreeMap<>(Partitions.ORDER);
            OffsetRange.read(consumer, selected)
                    .forEach((name, log) ->
                            offsets.put(name, new OffsetAndMetadata(target.offset(consumer, log, previous.get(name)))));
            if (!dryRun) {
                admin.alterConsumerGroupOffsets(group, offsets);
            }
            offsets.forEach((name, offset) -> print(name, previous.get(name), offset));
            if (!dryRun) {
                printUndo(previous, offsets);
            }
        }
    }

    /** Only all offsets of a topic can be deleted, so its other offsets are set again afterwards. */
    private void printUndo(
            Map<TopicPartition, OffsetAndMetadata> previous, Map<TopicPartition, OffsetAndMetadata> stored) {
        String name = group.matches("\\w[\\w.-]*") ? group : "'" + group.replace("'", "'\\''") + "'";
        List<String> added = stored.keySet().stream()
                .filter(partition -> !previous.containsKey(partition))
                .map(TopicPartition::topic)
                .distinct()
                .toList();
        List<String> commands = new ArrayList<>();
        added.forEach(topic -> commands.add("delete " + name + " --topic " + topic));
        for (TopicPartition known :
                previous.keySet().stream().sorted(Partitions.ORDER).toList()) {
            long before = Objects.requireNonNull(previous.get(known)).offset();
            OffsetAndMetadata now = stored.get(known);
            if (added.contains(known.topic()) || (now != null && now.offset() != before)) {
                commands.add("reset-offsets " + name + " --topic " + known.topic() + " --partition " + known.partition()
                        + " --to " + before);
            }
        }
        if (!commands.isEmpty()) {
            out().flush();
            err().println("the offsets are stored; to undo that, run with the same connection options:");
            commands.forEach(command -> err().println(SafeText.escape("  tidemark group " + command)));
        }
    }

    /** Computes the new offset of a partition. */
    private interface Target {
        long offset(Consumer consumer, OffsetRange log, @Nullable OffsetAndMetadata previous);
    }

    private Target target() {
        if (shift != null && to == null) {
            long by = shift;
            return (consumer, log, previous) -> {
                long from = previous == null ? log.start() : previous.offset();
                return from + Math.max(log.start() - from, Math.min(log.end() - from, by));
            };
        } else if (to == null || shift != null) {
            throw usageError("specify either --to or --shift-by");
        } else if (KafkaOptions.position(to).equals("beginning")) {
            return (consumer, log, previous) -> log.start();
        } else if (KafkaOptions.position(to).equals("end")) {
            return (consumer, log, previous) -> log.end();
        } else if (to.matches("[0-9]{1,18}")) {
            long offset = Long.parseLong(to);
            return (consumer, log, previous) -> log.require(offset);
        }
        long timeMs = parseTime(to);
        return (consumer, log, previous) -> {
            OffsetAndTimestamp found =
                    consumer.offsetsForTimes(Map.of(log.name(), timeMs)).get(log.name());
            return found == null ? log.end() : found.offset();
        };
    }

    private long parseTime(String text) {
        return KafkaOptions.timeMs(text)
                .orElseThrow(() -> usageError(
                        "--to must be beginning, end, an offset or a time such as 2026-01-31T08:00:00Z or 15m: to="
                                + text));
    }

    private Set<TopicPartition> select(Admin admin, Set<TopicPartition> committed) {
        List<String> names = topics.isEmpty()
                ? committed.stream()
                        .map(TopicPartition::topic)
                        .filter(topic -> !RetryTopics.matches(topic))
                        .distinct()
                        .toList()
                : topics;
        if (names.isEmpty()) {
            throw new CommandFailure("the group has no offsets: group=" + group + "; specify --topic");
        }
        Set<TopicPartition> selected = new HashSet<>();
        for (String topic : names) {
            selected.addAll(
                    partition == null
                            ? Partitions.of(admin.describeTopic(topic))
                            : List.of(new TopicPartition(topic, partition)));
        }
        return selected;
    }

    private void print(TopicPartition name, @Nullable OffsetAndMetadata previous, OffsetAndMetadata next) {
        out().println((dryRun ? "would reset" : "reset") + " topic=" + name.topic() + " partition="
                + name.partition() + " previous=" + (previous == null ? "none" : previous.offset()) + " offset="
                + next.offset());
    }
}
