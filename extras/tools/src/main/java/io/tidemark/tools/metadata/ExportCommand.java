package io.tidemark.tools.metadata;

import io.tidemark.migration.MetadataMigration;
import io.tidemark.migration.MetadataSnapshot;
import io.tidemark.migration.MetadataStore;
import io.tidemark.tools.cli.SafeText;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.system.AtomicFile;
import io.tidemark.tools.system.CommandFailure;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code tidemark metadata export}. */
@Command(
        name = "export",
        description = {"Writes the metadata of a cluster as JSON. Brokers may be running."})
final class ExportCommand extends Subcommand implements Runnable {
    private final StoreOptions from = new StoreOptions("--", "--from", "--coordination");

    @Option(names = "--file", paramLabel = "FILE", description = "Replaced atomically (default: standard output).")
    private String file = "-";

    @Option(names = "--allow-moved", description = "Accept a store that the cluster was moved out of.")
    private boolean allowMoved;

    @Spec
    void addStoreOptions(CommandSpec spec) {
        from.addTo(spec);
    }

    @Override
    public void run() {
        MetadataSnapshot snapshot;
        try (MetadataStore source = from.open()) {
            snapshot = MetadataMigration.exportSnapshot(source, allowMoved);
        }
        byte[] json = SafeText.escape(snapshot.toJson()).getBytes(StandardCharsets.UTF_8);
        if (file.equals("-")) {
            out().writeBytes(json);
            if (out().checkError()) {
                throw new CommandFailure("cannot write to standard output; the export is incomplete");
            }
        } else {
            AtomicFile.write(Path.of(file), json);
        }
        err().println("exported " + snapshot);
    }
}
