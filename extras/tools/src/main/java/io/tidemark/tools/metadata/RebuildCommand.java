package io.tidemark.tools.metadata;

import io.tidemark.coordination.internal.support.TypedText;
import io.tidemark.migration.DirectoryInventory;
import io.tidemark.migration.MetadataRebuild;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationException;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.migration.RebuildReport;
import io.tidemark.tools.cli.SafeText;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.LocalFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tidemark metadata rebuild}. */
@Command(
        name = "rebuild",
        description = {
            "Rebuilds lost or restored metadata from the brokers' data directories.",
            "Brokers repair restored metadata by themselves. With --live, this decides what they wait for.",
            "Otherwise stop them, and give the data directory of each, or a file from 'tidemark metadata inventory'.",
            "The store may be empty or hold older metadata of the same cluster, which is merged and replaced.",
            "Logs are not changed, and are checked only as at a start; 'tidemark log verify' reads them in full.",
            "If the command is interrupted, run it again.",
            "Exit code 1, also in a dry run, when --accept-data-loss is required and missing."
        })
final class RebuildCommand extends Subcommand implements Runnable {
    private final StoreOptions to = new StoreOptions("--", "--to", "--coordination");

    @Parameters(arity = "0..*", paramLabel = "DIR|FILE", description = "A data directory or inventory for each broker.")
    private List<Path> sources = new ArrayList<>();

    @Option(names = "--live", description = "Use the inventories that the running brokers have published.")
    private boolean isLive;

    @Option(
            names = "--cluster-id",
            paramLabel = "ID",
            description = "With --live: start a repair, also of an empty store. No broker serves until it has ended.")
    private String clusterId = "";

    @Option(
            names = "--accept-data-loss",
            description = "Proceed although directories or logs are missing, corrupt or diverged, and declare"
                    + " a loss for the affected partitions.")
    private boolean acceptDataLoss;

    @Option(
            names = "--lost-broker",
            split = ",",
            paramLabel = "ID",
            description = "A broker whose directory is gone, or is an older copy from a backup.")
    private List<Integer> lostBrokers = new ArrayList<>();

    @Option(
            names = "--deleted-topic",
            split = ",",
            paramLabel = "ID",
            description = "The id of a deleted topic whose logs a broker still has. It will delete them,"
                    + " or with --live quarantine them.")
    private List<UUID> deletedTopics = new ArrayList<>();

    @Mixin
    private WriteOptions write = new WriteOptions();

    @Spec
    void addStoreOptions(CommandSpec spec) {
        to.addTo(spec);
    }

    @Override
    public void run() {
        if (isLive != sources.isEmpty()) {
            throw usageError("give either a DIR|FILE for each stopped broker, or --live");
        }
        MigrationOptions options = write.toMigrationOptions(terminal());
        if (!clusterId.isEmpty()) {
            startRepair(options);
            return;
        }
        List<DirectoryInventory> inventories = sources.stream().map(this::read).toList();
        MetadataRebuild rebuild = (isLive ? MetadataRebuild.fromRunningBrokers() : MetadataRebuild.from(inventories))
                .withLostBrokers(lostBrokers)
                .withDeletedTopics(deletedTopics)
                .withDataLossAccepted(acceptDataLoss);
        try (MetadataStore target = to.open()) {
            RebuildReport report = rebuild.writeTo(target, options);
            print(report);
            if (!report.risks().isEmpty() && !acceptDataLoss) {
                throw new CommandFailure("dry run: acknowledged records may be lost: risks="
                        + report.risks().size() + "; supply any missing data directories, or add --accept-data-loss");
            }
            List<Integer> brokers = inventories.stream()
                    .map(DirectoryInventory::brokerId)
                    .sorted()
                    .toList();
            String summary = "clusterId=" + report.clusterId() + (isLive ? "" : ", brokers=" + brokers)
                    + ", partitions=" + report.partitions().size();
            String next =
                    isLive ? "the brokers continue by themselves" : "start the brokers with coordination=" + target;
            out().println(
                            options.dryRun()
                                    ? "dry run: would rebuild " + summary + " in " + target
                                    : "rebuilt " + summary + "; " + next);
        }
    }

    private void startRepair(MigrationOptions options) {
        if (!isLive || acceptDataLoss || !lostBrokers.isEmpty() || !deletedTopics.isEmpty()) {
            throw usageError("--cluster-id needs --live, and only starts a repair; give decisions in a second run");
        }
        try (MetadataStore target = to.open()) {
            MetadataRebuild.startRepair(target, clusterId, options);
            out().println((options.dryRun() ? "dry run: would start" : "started") + " a repair of " + target
                    + "; start any stopped brokers; their health says if they need a decision");
        }
    }

    private DirectoryInventory read(Path source) {
        err().println("reading " + source);
        if (source.toFile().isDirectory() || !source.toFile().exists()) {
            return DirectoryInventory.scan(source);
        }
        try {
            return DirectoryInventory.fromJson(
                    TypedText.decodeStrictly(LocalFiles.read(source, "inventory", "check the path")));
        } catch (MigrationException | IllegalArgumentException malformed) {
            throw new CommandFailure("file=" + source + ": " + malformed.getMessage(), malformed);
        }
    }

    private void print(RebuildReport report) {
        for (RebuildReport.Partition partition : report.partitions()) {
            out().println(partition.topic() + "-" + partition.partition() + " topicId=" + partition.topicId()
                    + " replicas=" + partition.replicas() + " isr=" + partition.isr() + " endOffset="
                    + partition.endOffset() + (partition.isLossDeclared() ? " lossDeclared=true" : ""));
        }
        report.warnings().forEach(warning -> err().println("warning: " + SafeText.escape(warning)));
        report.risks().forEach(risk -> err().println("risk: " + SafeText.escape(risk)));
    }
}
