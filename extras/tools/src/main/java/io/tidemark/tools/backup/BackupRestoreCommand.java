package io.tidemark.tools.backup;

import io.tidemark.backup.Restore;
import io.tidemark.client.Client;
import io.tidemark.text.Cells;
import io.tidemark.tools.cli.ClusterOptions;
import io.tidemark.tools.cli.UnitOptions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark backup restore}: restores topics and their groups' offsets into a running cluster. */
@Command(
        name = "restore",
        description = {
            "Restores topics from a backup into a running cluster, at their original offsets.",
            "Brings back the records, the settings and the groups' offsets of all topics, or of those that --topic "
                    + "names. It never overwrites records or the offsets of a running group, and changes no "
                    + "restore point. Prints its plan first.",
            "A restore of all topics into another cluster notes at the location which cluster it continues, so that "
                    + "later restores take the new cluster's backup.",
            "If it is interrupted, run it again."
        })
final class BackupRestoreCommand extends LocationCommand {
    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "Restore only this topic, which may have been deleted. May be repeated.")
    private List<String> topics = new ArrayList<>();

    @Option(
            names = "--as",
            paramLabel = "NAME",
            description = "Restore the one --topic under this name, without the groups' offsets.")
    private @Nullable String target;

    @Option(
            names = "--until-time",
            paramLabel = "TIME",
            converter = UnitOptions.Time.class,
            description = "Use the last restore point at or before this time, such as 2026-01-31T08:00:00Z (default: "
                    + "the last point, or the last that has the --topic).")
    private @Nullable Instant untilTime;

    @Option(
            names = "--cluster",
            paramLabel = "ID",
            description = "Use the backup of the cluster whose id begins with this. Needed only if several have the "
                    + "topics, and none has replaced the others by a restore.")
    private String clusterId = "";

    @Option(
            names = "--skip-groups",
            description = "Leave the groups' offsets alone. A running group may then read the topics from their start.")
    private boolean skipGroups;

    @Option(
            names = "--accept-loss",
            description = "Continue past missing or corrupt objects. Their offsets are marked as lost.")
    private boolean acceptLoss;

    @Option(
            names = "--dry-run",
            description = "Print the plan, and change nothing. It fails if an object is missing, but downloads no "
                    + "records; verify checks those.")
    private boolean dryRun;

    @Override
    public Integer call() {
        Restore.Builder builder = checked(this::builder);
        try (Client client = cluster.connect()) {
            Restore plan = builder.onProgress(new ProgressLines(err(), "read")).plan(client);
            if (!isJson()) {
                Rows rows = new Rows(out());
                addPlan(rows, plan);
                if (!dryRun) {
                    rows.add("note", "if this is interrupted, the topics are unfinished until you run it again");
                }
                out().flush();
            }
            Restore.Result result = dryRun ? null : plan.run();
            print(json -> BackupJson.write(json, plan, result), rows -> addResult(rows, plan, result));
        }
        return 0;
    }

    private Restore.Builder builder() {
        if (target != null && topics.size() != 1) {
            throw usageError("--as needs exactly one --topic: topics=" + topics);
        }
        Restore.Builder builder = Restore.builder(location()).cluster(clusterId);
        topics.forEach(topic -> builder.topic(topic, target == null ? topic : target));
        if (untilTime != null) {
            builder.until(untilTime);
        }
        if (skipGroups) {
            builder.skipGroups();
        }
        if (dryRun) {
            builder.listOnly();
        }
        return acceptLoss ? builder.acceptLoss() : builder;
    }

    private static void addPlan(Rows rows, Restore plan) {
        List<Restore.Topic> all = plan.topics();
        List<String> points =
                all.stream().map(topic -> topic.point().toString()).distinct().toList();
        rows.add(
                "cluster",
                plan.clusterId() + "  " + Rows.count(all.size(), "topic") + ", "
                        + Rows.count(plan.groups().size(), "group") + ", "
                        + Cells.size(
                                all.stream().mapToLong(Restore.Topic::sizeBytes).sum()));
        rows.addNames("point", points);
        rows.addEach("topic", all, topic -> describe(topic) + (points.size() > 1 ? ", from " + topic.point() : ""));
        rows.addNames("groups", plan.groups());
        rows.addEach("behind", plan.behind(), Rows::behind);
        rows.addEach("gap", plan.gaps(), Rows::gap);
        if (plan.behind().stream().anyMatch(behind -> behind.partition() != null)) {
            rows.add("note", "a point with a partition that is behind can have only a part of a transaction");
        }
        plan.notes().forEach(note -> rows.add("note", note));
    }

    private static String describe(Restore.Topic topic) {
        return topic.name() + (topic.target().equals(topic.name()) ? "" : " as " + topic.target()) + ": "
                + Rows.count(topic.partitions(), "partition") + ", " + Rows.count(topic.offsets(), "offset") + ", "
                + Cells.size(topic.sizeBytes()) + (topic.isResumed() ? ", continues an interrupted restore" : "");
    }

    private static void addResult(Rows rows, Restore plan, Restore.@Nullable Result result) {
        if (result == null) {
            rows.add("dry run", "nothing was changed");
            return;
        }
        rows.addEach("LOST", result.lost(), Rows::gap);
        if (!result.lost().isEmpty()) {
            rows.add("note", "consumers report these offsets as salvaged, and a group then continues after them");
        }
        rows.add(
                "restored",
                Rows.count(plan.topics().size(), "topic") + " and "
                        + Rows.count(plan.groups().size(), "group") + "; this run wrote "
                        + Rows.count(result.records(), "record"));
    }
}
