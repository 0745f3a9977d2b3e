package io.tidemark.tools.remote;

import io.tidemark.log.RemoteLog;
import io.tidemark.tools.cli.Subcommand;
import java.util.concurrent.Callable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command whose first parameter is the location of an archive. */
abstract class ArchiveCommand extends Subcommand implements Callable<Integer> {
    /** Smaller archives are downloaded in a moment. */
    private static final long PROGRESS_BYTES_MIN = 8 << 20;

    @Parameters(
            index = "0",
            paramLabel = "URI",
            description = "The archive: a directory, or a URI such as s3://bucket/prefix. Credentials come from the "
                    + "environment.")
    private String location = "";

    @Option(names = "--json", description = "Print one JSON object.")
    private boolean json;

    private long shownTenths;

    final boolean isJson() {
        return json;
    }

    /** Opens the archive without contacting its store. */
    final RemoteLog open() {
        try {
            return RemoteLog.open(location);
        } catch (IllegalArgumentException invalid) {
            throw usageError(String.valueOf(invalid.getMessage()));
        }
    }

    /** Prints a line for each tenth of a download. */
    final void showProgress(String verb, long doneBytes, long totalBytes) {
        if (totalBytes >= PROGRESS_BYTES_MIN && doneBytes * 10 / totalBytes > shownTenths) {
            shownTenths = doneBytes * 10 / totalBytes;
            err().println(verb + " " + (doneBytes >> 20) + " of " + (totalBytes >> 20) + " MiB");
        }
    }
}
