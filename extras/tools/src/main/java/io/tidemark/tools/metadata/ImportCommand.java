package io.tidemark.tools.metadata;

import io.tidemark.migration.MetadataMigration;
import io.tidemark.migration.MetadataSnapshot;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationException;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.LocalFiles;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code tidemark metadata import}. */
@Command(
        name = "import",
        description = {
            "Writes an export to an empty coordination store.",
            "If the command is interrupted, run it again."
        })
final class ImportCommand extends Subcommand implements Runnable {
    private final StoreOptions to = new StoreOptions("--", "--to", "--coordination");

    @Option(names = "--file", required = true, paramLabel = "FILE", description = "The export; - for standard input.")
    private String file = "";

    @Mixin
    private WriteOptions write = new WriteOptions();

    @Spec
    void addStoreOptions(CommandSpec spec) {
        to.addTo(spec);
    }

    @Override
    public void run() {
        MetadataSnapshot snapshot = readExport();
        MigrationOptions options = write.toMigrationOptions(terminal());
        try (MetadataStore target = to.open()) {
            MetadataMigration.importSnapshot(snapshot, target, options);
            out().println(
                            options.dryRun()
                                    ? "dry run: would import " + snapshot + " to " + target
                                    : "imported " + snapshot + "; start all brokers together with coordination="
                                            + target + "; they repair the metadata if it is older than their disks");
        }
    }

    private MetadataSnapshot readExport() {
        try {
            return MetadataSnapshot.fromJson(
                    file.equals("-")
                            ? terminal().in().readAllBytes()
                            : LocalFiles.read(Path.of(file), "export", "check --file"));
        } catch (IOException | MigrationException e) {
            throw new CommandFailure("nothing was imported from file=" + file + ": " + e.getMessage(), e);
        }
    }
}
