package io.tidemark.tools.log;

import io.tidemark.log.LogFeature;
import io.tidemark.log.StoreLife;
import io.tidemark.tools.cli.Subcommand;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark log downgrade}: prepares a data directory for the previous release. */
@Command(
        name = "downgrade",
        description = {
            "Prepares a data directory for the previous release.",
            "It rewrites the reader positions of logs that were not closed cleanly, which 0.9 cannot read. To go back "
                    + "further, start and stop 0.9 on it, and then use that release's command. The broker or "
                    + "application must be stopped.",
            "Exit code 1 when the release does not know a feature of the directory."
        })
final class LogDowngradeCommand extends Subcommand implements Callable<Integer> {
    @Parameters(paramLabel = "DIR", description = "A broker's data directory, or the directory of a standalone log.")
    private Path path = Path.of("");

    @Option(
            names = "--to",
            paramLabel = "RELEASE",
            required = true,
            description = "The release that will open the directory: 0.9.")
    private String release = "";

    @Override
    public Integer call() {
        List<String> features = StoreLife.prepareDowngrade(path, release).stream()
                .map(LogFeature::label)
                .toList();
        out().println("release " + release + " can open the directory: directory=" + path + ", features="
                + (features.isEmpty() ? "none" : String.join(",", features)));
        return 0;
    }
}
