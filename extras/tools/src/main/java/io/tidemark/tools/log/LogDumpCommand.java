package io.tidemark.tools.log;

import io.tidemark.text.LogText;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.verify.LogDump;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark log dump}: shows the batches of log files. */
@Command(
        name = "dump",
        description = {
            "Prints the contents of log files.",
            "The batches of a segment file, of a partition directory, or of all partitions of a data "
                    + "directory; or the entries of an index file (.index, .timeindex, .summary, .snapshot).",
            "Checks checksums, counts and the order of offsets; fails at the first corruption."
        })
final class LogDumpCommand extends Subcommand implements Callable<Integer> {

    @Parameters(
            paramLabel = "FILE|DIR",
            description = "A .log or index file, a partition directory, or a data directory.")
    private Path path = Path.of("");

    @Option(
            names = "--records",
            description = "Show the records of each batch too. What is not UTF-8 is shown as base64.")
    private boolean records;

    @Option(names = "--indexes", description = "Show the indexes and summaries of the segments too.")
    private boolean indexes;

    @Option(names = "--json", description = "Print one JSON object per line.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        PrintStream out = out();
        Consumer<String> lines = line -> out.writeBytes(
                LogText.escapeWhole(line).concat(System.lineSeparator()).getBytes(StandardCharsets.UTF_8));
        LogDump dump = json ? LogDump.json(lines, records) : LogDump.text(lines, records);
        dump.indexes(indexes)
                .openWith(new CodecOpener())
                .ignoring(new StaleNotice(err()))
                .print(path);
        return 0;
    }
}
