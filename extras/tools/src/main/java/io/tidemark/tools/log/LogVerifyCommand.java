package io.tidemark.tools.log;

import io.tidemark.text.LogText;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.verify.DirectoryCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark log verify}: checks the consistency of a directory that is not in use. */
@Command(
        name = "verify",
        description = {
            "Verifies a directory of logs.",
            "Accepts a data directory, standalone log or partition directory that is not in use. "
                    + "Checks every batch and record, offset and epoch order, indexes, checkpoints, ids and "
                    + "leftover files. Changes nothing.",
            "Prints a line per finding: file, position, problem and remedy. Exits with 1 if an open, a read or a "
                    + "position would fail, or if flushed records, settings or log starts are lost. Any other "
                    + "finding starts with 'note:', such as a torn tail after a power failure."
        })
final class LogVerifyCommand extends Subcommand implements Callable<Integer> {
    private long count;

    @Parameters(paramLabel = "DIR", description = "A broker's data directory or a partition directory.")
    private Path path = Path.of("");

    @Option(
            names = "--allow-gaps",
            description = "Accept offset gaps between batches, as in a copy of a compacted log.")
    private boolean allowGaps;

    @Override
    public Integer call() throws IOException {
        count = 0;
        new DirectoryCheck(
                        finding -> {
                            count += finding.isNote() ? 0 : 1;
                            out().println(LogText.escapeWhole(finding.toLine()));
                        },
                        allowGaps,
                        new CodecOpener())
                .ignoring(new StaleNotice(err()))
                .run(path);
        if (count > 0) {
            throw new CommandFailure("verification failed: findings=" + count + ", directory=" + path
                    + "; each line above that is no note says what to do");
        }
        return 0;
    }
}
