package io.tidemark.tools.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.migration.DirectoryInventory;
import io.tidemark.tools.cli.SafeText;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.system.AtomicFile;
import io.tidemark.tools.system.CommandFailure;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark metadata inventory}. */
@Command(
        name = "inventory",
        description = {
            "Describes a stopped broker's data directory, for a rebuild on another machine.",
            "The directory is not changed. The inventory is valid until the broker is started again."
        })
final class InventoryCommand extends Subcommand implements Runnable {

    @Parameters(paramLabel = "DIR", description = "The data directory.")
    private Path directory = Path.of("");

    @Option(names = "--file", paramLabel = "FILE", description = "Replaced atomically (default: standard output).")
    private String file = "-";

    @Override
    public void run() {
        DirectoryInventory inventory = DirectoryInventory.scan(directory);
        byte[] json = SafeText.escape(inventory.toJson()).getBytes(UTF_8);
        if (file.equals("-")) {
            out().writeBytes(json);
            if (out().checkError()) {
                throw new CommandFailure("cannot write to standard output; the inventory is incomplete");
            }
        } else {
            AtomicFile.write(Path.of(file), json);
        }
        err().println("wrote the inventory of broker " + inventory.brokerId());
    }
}
