package io.tidemark.tools.log;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.log.BackupReport;
import io.tidemark.log.Log;
import io.tidemark.tools.cli.JsonText;
import io.tidemark.tools.cli.SafeText;
import io.tidemark.tools.cli.Subcommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark log backup}: makes or updates a consistent copy of logs that may be running. */
@Command(
        name = "backup",
        description = {
            "Makes a consistent copy of a log, which may be running.",
            "Copies the records, settings and reader positions, and checks each batch on the way. Repeating it copies "
                    + "only what is new, and removes what the log has deleted. Prints a line for each log. Records "
                    + "that only a log's archive has are not copied.",
            "Exit code 1 when a log could not be copied. The other logs are copied all the same."
        })
final class LogBackupCommand extends Subcommand implements Callable<Integer> {
    @Parameters(
            index = "0",
            paramLabel = "DIR",
            description = "The directory of a standalone log or a log store, or of one log in it.")
    private Path source = Path.of("");

    @Parameters(
            index = "1",
            paramLabel = "BACKUP",
            description = "A missing or empty directory, or an earlier backup of the same logs.")
    private Path target = Path.of("");

    @Option(names = "--json", description = "Print one JSON object per log.")
    private boolean json;

    @Override
    public Integer call() {
        for (BackupReport report : Log.backup(source, target)) {
            if (json) {
                JsonText.print(out(), generator -> write(generator, report));
            } else {
                print(report);
            }
        }
        return 0;
    }

    private void print(BackupReport report) {
        out().println("log=" + report.log() + " startOffset=" + report.startOffset() + " endOffset="
                + report.endOffset() + " sizeBytes=" + report.sizeBytes() + " copiedBytes=" + report.copiedBytes());
        if (report.archiveStartOffset() < report.startOffset()) {
            out().println(SafeText.escape("  the offsets " + report.archiveStartOffset() + " to "
                    + (report.startOffset() - 1) + " are only in the archive "
                    + report.archive().orElseThrow()));
        }
        restoreStep(report)
                .ifPresent(step -> out().println(
                                "  a restored copy does not upload to its archive; if the original is gone, run '"
                                        + step + "' on the restored directory before you start the application"));
    }

    private static Optional<String> restoreStep(BackupReport report) {
        String name = report.log().topic();
        return report.archive()
                .map(archive -> "tidemark remote reclaim DIR" + (name.equals("log") ? "" : " --name " + name));
    }

    private static void write(JsonGenerator json, BackupReport report) throws IOException {
        json.writeStartObject();
        json.writeStringField("log", report.log().toString());
        json.writeNumberField("startOffset", report.startOffset());
        json.writeNumberField("endOffset", report.endOffset());
        json.writeNumberField("sizeBytes", report.sizeBytes());
        json.writeNumberField("copiedBytes", report.copiedBytes());
        json.writeStringField("archive", report.archive().orElse(null));
        json.writeNumberField("archiveStartOffset", report.archiveStartOffset());
        Optional<String> step = restoreStep(report);
        if (step.isPresent()) {
            json.writeStringField("afterRestore", step.get());
        }
        json.writeEndObject();
    }
}
