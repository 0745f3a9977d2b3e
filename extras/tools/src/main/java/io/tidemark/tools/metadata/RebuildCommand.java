package io.tidemark.tools.metadata;

import io.tidemark.coordination.spi.TypedText;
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
            "Stop all brokers and give the data directory of each, or a file from 'tidemark metadata inventory'.",
            "The store may be empty or hold older metadata of the same cluster, which is merged and replaced.",
            "Logs are not changed, and are checked only as at a start; 'tidemark log verify' reads them in full.",
            "If the command is interrupted, run it again.",
            "Exit code 1, also in a dry run, when --accept-data-loss is required and missing."
        })
final class RebuildCommand extends Subcommand implements Runnable {
    private final StoreOptions to = new StoreOptions("--", "--to", "--coordination");

    @Parameters(arity = "1..*", paramLabel = "DIR|FILE", description = "A data directory or inventory for each broker.")
    private List<Path> sources = new ArrayList<>();

    @Option(
            names = "--accept-data-loss",
            description = "Proceed although directories or logs are missing or corrupt, and declare"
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
            description = "The id of a deleted topic whose logs a broker still has. It will delete them.")
    private List<UUID> deletedTopics = new ArrayList<>();

    @Mixin
    private WriteOptions write = new WriteOptions();

    @Spec
    void addStoreOptions(CommandSpec spec) {
        to.addTo(spec);
    }

    @Override
    public void run() {
        MigrationOptions options = write.toMigrationOptions(terminal());
        List<DirectoryInventory> inventories = sources.stream().map(this::read).toList();
        MetadataRebuild rebuild = MetadataRebuild.from(inventories)
                .withLostBrokers(lostBrokers)
                .withDeletedTopics(deletedTopics)
                .withDataLossAccepted(acceptDataLoss);
        try (MetadataStore target = to.open()) {
            RebuildReport report = rebuild.writeTo(target, options);
            print(report);
            if (!report.risks().isEmpty() && !acceptDataLoss) {
                throw new CommandFailure("dry run: acknowledged records may be lost: risks="
                        + report.risks().size() + "; supply the missing data directories, or add --accept-data-loss");
            }
            String summary = "clusterId=" + report.clusterId() + ", brokers="
                    + inventories.stream()
                            .map(DirectoryInventory::brokerId)
                            .sorted()
                            .toList() + ", partitions=" + report.partitions().size();
            out().println(
                            options.dryRun()
                                    ? "dry run: would rebuild " + summary + " in " + target
                                    : "rebuilt " + summary + "; start the brokers with coordination=" + target);
        }
    }

    private DirectoryInventory read(Path source) {
        err().println("reading " + source);
        if (source.toFile().isDirectory() || !source.toFile().exists()) {
            return DirectoryInventory.scan(source);
        }
        try {
            return DirectoryInventory.fromJson(
                    TypedText.decode(LocalFiles.read(source, "inventory", "check the path")));
        } catch (MigrationException malformed) {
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
