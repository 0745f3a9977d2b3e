package io.tidemark.tools.console;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.PartitionUsage;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.cli.KafkaOptions;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Shutdown;
import io.tidemark.wire.ErrorCode;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark consume}: prints the records of a topic. */
@Command(
        name = "consume",
        description = {
            "Prints the value of each record of a topic, one per line; with --last, only the latest records.",
            "It prints the records of a transaction only once that has committed, and waits at an open one.",
            "Stops after --max records, after --timeout without a record, or on Ctrl-C."
        })
public final class ConsumeCommand extends ClientCommand implements Runnable {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final Duration REFETCH_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration LATEST_TIMEOUT = Duration.ofSeconds(30);
    private static final int LATEST_FETCH_BYTES = 64 * 1024;
    private static final String BEGINNING = "beginning";
    private static final String END = "end";
    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(10);

    /** Bounds the records that are printed again after a kill, and the writes before an output error is noticed. */
    private static final int RECORDS_PER_POLL = 1000;

    @Mixin
    private TopicArgument topicArgument = new TopicArgument();

    private String topic = "";

    @Option(names = "--partition", paramLabel = "N", description = "The partition to read (default: all).")
    private @Nullable Integer partition;

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description = "Read in this consumer group and commit what was printed. Committed offsets take precedence"
                    + " over --from beginning and --from end.")
    private @Nullable String group;

    @Option(
            names = "--from",
            paramLabel = "beginning|end|OFFSET|TIME",
            description = "The start position (default: beginning, as with --from-beginning). An offset needs"
                    + " --partition. Write a time as 2026-01-31T08:00:00Z, or as 15m or 2h for that long ago.")
    private @Nullable String fromOption;

    private String from = BEGINNING;

    @Option(
            names = "--last",
            paramLabel = "N",
            description = "Print the latest N records of the topic or of --partition, oldest first, and stop.")
    private @Nullable Integer last;

    @Option(
            names = "--rack",
            paramLabel = "NAME",
            description = "Read from an in-sync replica in this rack, where a partition has one (default: the leader).")
    private @Nullable String rack;

    @Option(names = "--max", paramLabel = "N", description = "Stop after this many records.")
    private long max = Long.MAX_VALUE;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            converter = UnitOptions.Seconds.class,
            description = "Stop after this long without a record, such as 5, 500ms or 2m.")
    private @Nullable Double timeoutSeconds;

    @Option(names = "--read-uncommitted", description = "Also print the records of aborted and open transactions.")
    private boolean readsUncommitted;

    @Option(names = "--read-committed", description = "Leave those out (the default), whatever --command-config says.")
    private boolean readsCommitted;

    @Option(
            names = "--with-offsets",
            description = "Print partition, offset, timestamp and key before each value, separated by tabs.")
    private boolean withOffsets;

    @Option(
            names = "--with-headers",
            description =
                    "Print the headers before each value, as comma-separated KEY=VALUE pairs followed by a " + "tab.")
    private boolean withHeaders;

    @Option(
            names = "--json",
            description = {
                "Print each record and its headers as one line of JSON. A key or value that is not",
                "UTF-8 is printed as base64 in keyBase64 or valueBase64."
            })
    private boolean json;

    @Override
    public void run() {
        topic = topicArgument.require(spec().commandLine());
        ConsumerConfig file = fileConfig();
        if (last != null) {
            printLatest(file, last);
            return;
        }
        group = file.groupId();
        if (fromOption != null) {
            from = KafkaOptions.position(fromOption);
        } else if (file.autoOffsetReset() == OffsetReset.LATEST) {
            from = END;
        }
        checkFrom();
        ConsumerConfig config = config(file);
        if (group != null && terminal().isPiped() && max == Long.MAX_VALUE) {
            err().println("warning: records are committed once they are in the pipe, so the group skips any that its"
                    + " reader leaves unread; use --max instead of head");
        }
        try (Shutdown shutdown = Shutdown.graceful(SHUTDOWN_GRACE);
                Client client = cluster.connect();
                Consumer consumer = client.consumer(config);
                ConsumeProgress progress = new ConsumeProgress(consumer, terminal(), group)) {
            if (partition != null) {
                consumer.assign(topic, partition);
            } else if (group == null) {
                consumer.assign(topic);
            } else {
                // A subscription would wait for a misspelled topic to be created.
                progress.subscribe(client.admin().describeTopic(topic).name());
            }
            if (group == null || !(from.equals(BEGINNING) || from.equals(END))) {
                seek(consumer);
            }
            if (group != null) {
                shutdown.hold();
            }
            printRecords(client.admin(), consumer, progress, shutdown);
            progress.commit();
        }
    }

    private void printLatest(ConsumerConfig file, int count) {
        if (count < 1) {
            throw usageError("--last must be 1 or more: last=" + count);
        } else if (fromOption != null || group != null || max != Long.MAX_VALUE) {
            throw usageError(
                    "--last chooses the records itself and commits nothing; leave out --from, --group and --max");
        }
        ConsumerConfig config = file.toBuilder()
                .autoOffsetReset(OffsetReset.EARLIEST)
                .maxPollRecords(RECORDS_PER_POLL)
                .fetchMaxBytes(LATEST_FETCH_BYTES)
                .build();
        Duration timeout = timeoutSeconds == null ? LATEST_TIMEOUT : Duration.ofMillis((long) (timeoutSeconds * 1000));
        try (Client client = cluster.connect();
                Consumer consumer = client.consumer(config)) {
            Map<Boolean, List<TopicPartition>> byLeader = partitions(client.admin());
            new LatestRecords(consumer, ConsumeCommand::poll, count, timeout, Machine.heapBytesMax() / 4)
                    .find(byLeader.getOrDefault(true, List.of()))
                    .forEach(record -> print(out(), record));
            if (byLeader.containsKey(false)) {
                out().flush();
                throw new CommandFailure("the output lacks the records of partitions that have no leader: partitions="
                        + byLeader.get(false) + "; check 'topic describe " + topic + "'");
            }
        }
    }

    /** Returns the chosen partitions, by whether they have a leader. */
    private Map<Boolean, List<TopicPartition>> partitions(Admin admin) {
        TopicDescription described = admin.describeTopic(topic);
        ClusterDescription brokers = admin.describeCluster();
        Map<Boolean, List<TopicPartition>> chosen = described.partitions().stream()
                .filter(each -> partition == null || partition == each.partition())
                .collect(Collectors.groupingBy(
                        each -> !brokers.isOffline(each),
                        Collectors.mapping(each -> new TopicPartition(topic, each.partition()), Collectors.toList())));
        if (chosen.isEmpty()) {
            throw new CommandFailure("unknown partition: topic=" + topic + ", partition=" + partition + ", partitions="
                    + described.partitions().size() + "; they are numbered from 0");
        }
        return chosen;
    }

    private ConsumerConfig fileConfig() {
        Properties properties = cluster.properties();
        // Automatic commits could include records that were never printed.
        properties.keySet().removeAll(Set.of("enable.auto.commit", "auto.commit.enable"));
        if (last != null) {
            properties.keySet().removeAll(Set.of("group.id", "group.instance.id"));
        } else if (group != null) {
            properties.setProperty("group.id", group);
        }
        if (readsCommitted && readsUncommitted) {
            throw usageError("specify either --read-committed or --read-uncommitted");
        } else if (readsCommitted || readsUncommitted) {
            properties.setProperty("isolation.level", readsCommitted ? "read_committed" : "read_uncommitted");
        }
        if (rack != null) {
            properties.setProperty("client.rack", rack);
            properties.setProperty("read.from", "nearest");
        }
        return ConsumerConfig.from(properties);
    }

    private ConsumerConfig config(ConsumerConfig file) {
        int recordsMax = Math.min(file.maxPollRecords(), RECORDS_PER_POLL);
        if (group == null) {
            return file.toBuilder().maxPollRecords(recordsMax).build();
        }
        OffsetReset reset = switch (from) {
            case BEGINNING -> OffsetReset.EARLIEST;
            case END -> OffsetReset.LATEST;
            default -> OffsetReset.DEFAULT;
        };
        boolean needsCommittedOffset = fromOption == null && file.autoOffsetReset() == OffsetReset.NONE;
        return file.toBuilder()
                .autoOffsetReset(needsCommittedOffset ? OffsetReset.NONE : reset)
                .maxPollRecords(recordsMax)
                .build();
    }

    private void checkFrom() {
        if (from.equals(BEGINNING) || from.equals(END)) {
            return;
        }
        if (KafkaOptions.timeMs(from).isPresent()) {
            if (group != null && partition == null) {
                throw usageError("a member of a group starts at the group's offsets: from=" + from
                        + "; move them with 'tidemark group reset-offsets --to TIME', or leave out --group");
            }
            return;
        }
        boolean isOffset =
                !from.isEmpty() && from.length() <= 18 && from.chars().allMatch(Character::isDigit);
        if (!isOffset) {
            throw usageError(
                    "--from must be beginning, end, an offset or a time such as 2026-01-31T08:00:00Z or 15m: from="
                            + from);
        }
        if (partition == null) {
            throw usageError("an offset requires a partition: from=" + from + "; specify it with --partition");
        }
    }

    private void seek(Consumer consumer) {
        if (from.equals(BEGINNING)) {
            consumer.seekToBeginning();
        } else if (from.equals(END)) {
            consumer.seekToEnd();
        } else if (KafkaOptions.timeMs(from).isPresent()) {
            consumer.seekToTime(Instant.ofEpochMilli(KafkaOptions.timeMs(from).getAsLong()));
        } else if (partition != null) {
            consumer.seek(topic, partition, Long.parseLong(from));
        }
    }

    /** Fetches a corrupt batch a second time, which makes the broker check its copy, and replace or report it. */
    private static List<ConsumedRecord> poll(Consumer consumer) {
        try {
            return consumer.poll(POLL_TIMEOUT);
        } catch (TidemarkException e) {
            if (e.reason() != ErrorCode.CORRUPT_BATCH) {
                throw e;
            }
            List<ConsumedRecord> records = consumer.poll(REFETCH_TIMEOUT);
            if (records.isEmpty()) {
                throw e;
            }
            return records;
        }
    }

    private void printRecords(Admin admin, Consumer consumer, ConsumeProgress progress, Shutdown shutdown) {
        long printed = 0;
        long printedAtTimeout = -1;
        progress.resetIdleTime();
        while (printed < max && !out().checkError() && !shutdown.isRequested()) {
            List<ConsumedRecord> records = poll(consumer);
            int count = (int) Math.min(records.size(), max - printed);
            records.subList(0, count).forEach(record -> print(out(), record));
            printed += count;
            if (count > 0) {
                progress.onPrinted(records, count);
            }
            double graceSeconds = printed == printedAtTimeout ? REFETCH_TIMEOUT.toSeconds() : 0;
            if (timeoutSeconds != null && progress.isIdleFor(timeoutSeconds + graceSeconds)) {
                // A group's next run continues where this one ends.
                List<Integer> unread = group == null ? unread(admin, consumer) : List.of();
                if (unread.isEmpty()) {
                    return;
                } else if (printed == printedAtTimeout) {
                    out().flush();
                    throw new CommandFailure(
                            "the timeout has ended the output before the end of some partitions: topic="
                                    + topic + ", partitions=" + unread
                                    + "; look for an offline partition with 'topic describe'"
                                    + " and for an open transaction with 'transaction list', or raise --timeout");
                }
                // The records may have arrived just now.
                printedAtTimeout = printed;
            }
        }
    }

    /** Returns the assigned partitions that have further offsets, or whose end is unknown. */
    private List<Integer> unread(Admin admin, Consumer consumer) {
        List<PartitionUsage> all = admin.topicUsage(List.of(topic)).get(0).partitions();
        return consumer.assignment().stream()
                .filter(name -> {
                    Long end = all.get(name.partition()).endOffset();
                    return end == null || consumer.position(name) < end;
                })
                .map(TopicPartition::partition)
                .sorted()
                .toList();
    }

    private void print(PrintStream out, ConsumedRecord record) {
        if (json) {
            RecordJson.print(out, record);
            return;
        }
        if (withOffsets) {
            out.print(record.partition() + "\t" + record.offset() + "\t" + record.timestamp() + "\t");
            write(out, record.key());
            out.write('\t');
        }
        if (withHeaders) {
            String separator = "";
            for (RecordHeader header : record.headers()) {
                out.print(separator);
                write(out, header.keyBytes());
                out.write('=');
                write(out, header.value());
                separator = ",";
            }
            out.write('\t');
        }
        write(out, record.value());
        out.write('\n');
    }

    private static void write(PrintStream out, byte @Nullable [] bytes) {
        if (bytes != null) {
            out.writeBytes(bytes);
        }
    }
}
