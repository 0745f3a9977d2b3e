package io.tidemark.tools.remote;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.SalvageReport;
import io.tidemark.text.LogText;
import io.tidemark.tools.cli.JsonText;
import java.io.IOException;
import picocli.CommandLine.Command;

/** {@code tidemark remote verify}: downloads and checks every record of an archive. */
@Command(
        name = "verify",
        description = {
            "Downloads and checks every record of an archive.",
            "Prints each missing or corrupt object, and the lost offsets, including those of an earlier salvage. "
                    + "Changes nothing, so the log may be running.",
            "Exit code 1 when it finds a problem or cannot finish."
        })
final class RemoteVerifyCommand extends ArchiveCommand {
    @Override
    public Integer call() {
        try (RemoteLog remote = open()) {
            SalvageReport report = remote.onProgress((done, total) -> showProgress("checked", done, total))
                    .verify();
            if (isJson()) {
                JsonText.print(out(), json -> write(json, report));
            } else {
                print(report);
            }
            return report.isIntact() ? 0 : 1;
        }
    }

    private void print(SalvageReport report) {
        report.problems().forEach(problem -> out().println(LogText.escapeWhole(problem)));
        for (SalvageReport.LostRange range : report.lostRanges()) {
            out().println("LOST fromOffset=" + range.fromOffset() + " nextValidOffset=" + range.nextValidOffset());
        }
        out().println("total problems=" + report.problems().size() + " lostOffsets=" + report.lostOffsets());
    }

    private static void write(JsonGenerator json, SalvageReport report) throws IOException {
        json.writeStartObject();
        json.writeArrayFieldStart("problems");
        for (String problem : report.problems()) {
            json.writeString(problem);
        }
        json.writeEndArray();
        json.writeArrayFieldStart("lostRanges");
        for (SalvageReport.LostRange range : report.lostRanges()) {
            json.writeStartObject();
            json.writeNumberField("fromOffset", range.fromOffset());
            json.writeNumberField("nextValidOffset", range.nextValidOffset());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeNumberField("lostOffsets", report.lostOffsets());
        json.writeEndObject();
    }
}
