package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TopicDescription;
import io.tidemark.tools.cli.ClientCommand;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic create}. */
@Command(name = "create", description = "Creates a topic.")
final class TopicCreateCommand extends ClientCommand implements Runnable {
    static final String SETTINGS = "retention.ms, retention.bytes (-1 for no limit), retention.consumed.ms, "
            + "cleanup.policy (delete, compact, "
            + "compact,delete or none), delete.retention.ms, min.cleanable.dirty.ratio, min.compaction.lag.ms, "
            + "max.compaction.lag.ms, segment.bytes, segment.ms, unclean.leader.election.enable (true or false), "
            + "recovery.quorum (all or majority), max.message.bytes, message.timestamp.type, flush.ms, "
            + "or another topic key of Kafka. "
            + "Durations and sizes take units, such as 7d or 1GiB. May be repeated.";

    @Parameters(paramLabel = "NAME", description = "The name of the topic.")
    private String name = "";

    @Option(
            names = "--partitions",
            paramLabel = "N",
            description = "Number of partitions (default: from --assignment, or the broker's num.partitions, 3).")
    private @Nullable Integer partitions;

    @Option(
            names = "--replication-factor",
            paramLabel = "N",
            description = "Replicas per partition (default: from --assignment, or the broker's "
                    + "default.replication.factor; without either, the topic grows to 3 as brokers join).")
    private @Nullable Integer replicationFactor;

    @Option(
            names = "--min-isr",
            paramLabel = "N",
            description = "Minimum in-sync replicas for acks ALL (default: the broker setting).")
    private @Nullable Integer minIsr;

    @Option(
            names = "--durability",
            paramLabel = "KIND",
            description = "When a replica counts towards acks ALL: fsynced (after an fsync, the default) or "
                    + "replicated (after the append; a power failure of all replicas can lose records).")
    private NewTopic.@Nullable Durability durability;

    @Option(
            names = "--placement",
            paramLabel = "RULE",
            description = "How brokers are chosen: spread (evenly across brokers and racks, the default) or "
                    + "sequential (replica j of partition i on broker (i + j) mod n).")
    private NewTopic.@Nullable Placement placement;

    @Option(
            names = "--assignment",
            paramLabel = "B:B,B:B",
            converter = Assignment.Converter.class,
            description = "The brokers of each partition, the preferred leader first, such as 1:2,2:3,3:1.")
    private @Nullable Assignment assignment;

    @Option(
            names = "--config",
            paramLabel = "SETTING=VALUE",
            description = "Override a broker default for this topic: " + SETTINGS)
    private Map<String, String> config = new TreeMap<>();

    @Option(names = "--if-not-exists", description = "Do nothing if the topic already exists.")
    private boolean ifNotExists;

    @Option(names = "--json", description = "Print the new topic as JSON.")
    private boolean json;

    @Override
    public void run() {
        NewTopic topic = topic();
        try (Client client = cluster.connect()) {
            Admin admin = client.admin();
            boolean isCreated = admin.createTopic(topic);
            TopicDescription made = admin.describeTopic(name);
            if (json) {
                TopicPrinter.json(out(), made, null);
            } else {
                out().println((isCreated ? "created" : "exists") + " topic=" + name + " partitions="
                        + made.partitions().size() + " replicationFactor="
                        + made.replicationFactor());
                if (isCreated) {
                    out().flush();
                    err().println(RetentionNote.of(made.settings()));
                }
            }
        }
    }

    private NewTopic topic() {
        NewTopic.Builder topic = NewTopic.builder(name);
        if (partitions != null) {
            topic.partitions(partitions);
        }
        if (replicationFactor != null) {
            topic.replicationFactor(replicationFactor);
        }
        if (minIsr != null) {
            topic.minIsr(minIsr);
        }
        if (durability != null) {
            topic.durability(durability);
        }
        if (placement != null) {
            topic.placement(placement);
        }
        if (assignment != null) {
            topic.assignment(assignment.brokers());
        }
        config.forEach(topic::setting);
        if (ifNotExists) {
            topic.ifNotExists();
        }
        return topic.build();
    }
}
