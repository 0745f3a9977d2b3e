package io.tidemark.tools.demo;

import static io.tidemark.tools.demo.ProgressPrinter.line;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.tools.cli.SafeText;
import io.tidemark.tools.system.LocalFiles;
import java.io.IOException;
import java.io.PrintStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Shows the result of a run in a few lines, and in full as JSON. Stateless. */
final class DemoReport {
    private DemoReport() {}

    static void print(DemoResult result, PrintStream out) {
        DemoResult.Sends send = result.send();
        ReadLedger.Verdict reading = result.reading();
        result.rejections().forEach((client, reason) -> out.println(line("rejected", "the %s: %s", client, reason)));
        out.println(line(
                "records",
                "%,d sent, %,d acknowledged, %,d read back",
                send.sent(),
                send.acknowledged(),
                reading.read()));
        result.embedded().ifPresent(hosts -> {
            out.println(line("local path", "%,d records reached their leader without a socket", hosts.localRecords()));
            if (result.recovery().isPresent()) {
                out.println(line(
                        "in doubt",
                        "%,d records were in flight in a killed process; %,d had been acknowledged there",
                        hosts.inDoubt(),
                        hosts.acknowledgedToKilled()));
            }
        });
        out.println(line(
                "speed",
                "%,d records/s, longest wait for an acknowledgement %,d ms, median commit latency %,.2f ms",
                send.recordsPerSecond(),
                Collections.max(send.gapMillis()),
                result.latency().p50Micros() / 1000.0));
        out.println(line(
                "checked",
                "%,d lost, %,d duplicated, %,d out of order; the replicas' files %s",
                reading.lost(),
                reading.duplicated(),
                reading.outOfOrder(),
                result.replicas().difference().isEmpty() ? "hold the same batches" : "DIFFER"));
        List<String> problems = result.problems();
        problems.forEach(problem -> out.println("FAILED: " + problem));
        out.println(problems.isEmpty() ? "result: OK" : "result: FAILED");
        out.flush();
    }

    static void writeJson(DemoResult result, Path file) {
        LocalFiles.write(file, toJson(result), "result", "specify another file with --json");
    }

    static String toJson(DemoResult result) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
            json.useDefaultPrettyPrinter();
            json.writeStartObject();
            for (Map.Entry<String, @Nullable Object> field : fields(result).entrySet()) {
                json.writeFieldName(field.getKey());
                writeValue(json, field.getValue());
            }
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return SafeText.escape(text + "\n");
    }

    private static void writeValue(JsonGenerator json, @Nullable Object value) throws IOException {
        if (value == null) {
            json.writeNull();
        } else if (value instanceof List<?> list) {
            json.writeStartArray();
            for (Object element : list) {
                writeValue(json, element);
            }
            json.writeEndArray();
        } else if (value instanceof Boolean flag) {
            json.writeBoolean(flag);
        } else if (value instanceof Number number) {
            json.writeNumber(number.longValue());
        } else {
            json.writeString(value.toString());
        }
    }

    private static Map<String, @Nullable Object> fields(DemoResult result) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("kill", result.kill().name().toLowerCase(Locale.ROOT));
        fields.put("ok", result.problems().isEmpty());
        fields.put("problems", result.problems());
        fields.put("sent", result.send().sent());
        fields.put("acked", result.send().acknowledged());
        fields.put("read", result.reading().read());
        fields.put("lost", result.reading().lost());
        fields.put("duplicated", result.reading().duplicated());
        fields.put("outOfOrder", result.reading().outOfOrder());
        fields.put("misplaced", result.reading().misplaced());
        fields.put("foreign", result.reading().foreign());
        fields.put("maxGapMillis", result.send().maxGapMillis());
        fields.put("gapMillisByPartition", result.send().gapMillis());
        fields.put(
                "newLeaderMillis",
                result.recovery()
                        .map(Outage.Recovery::newLeaderMillis)
                        .map(DemoReport::boxed)
                        .orElse(null));
        fields.put(
                "fullIsrMillis",
                result.recovery().map(Outage.Recovery::fullIsrMillis).orElse(null));
        fields.put("recordsPerSecond", result.send().recordsPerSecond());
        fields.put("recordsPerSecondBeforeKill", result.send().recordsPerSecondBeforeKill());
        fields.put("replicasEqual", result.replicas().difference().isEmpty());
        fields.put("batches", result.replicas().batches());
        fields.put(
                "inFlightAtKill",
                result.recovery().map(Outage.Recovery::inFlightAtKill).orElse(null));
        fields.put("leaderEpochBefore", result.cluster().leaderEpochBefore());
        fields.put("leaderEpochAfter", result.cluster().leaderEpochAfter());
        fields.put(
                "controllerEpochBefore",
                result.recovery().map(Outage.Recovery::controllerEpochBefore).orElse(null));
        fields.put(
                "controllerEpochAfter",
                result.recovery().map(Outage.Recovery::controllerEpochAfter).orElse(null));
        fields.put("isrShrinks", result.cluster().isrShrinks());
        fields.put("isrGrows", result.cluster().isrGrows());
        fields.put("truncations", result.cluster().truncations());
        fields.put("commitLatencyP50Micros", result.latency().p50Micros());
        fields.put("commitLatencyP99Micros", result.latency().p99Micros());
        result.embedded().ifPresent(hosts -> {
            fields.put("localRecords", hosts.localRecords());
            fields.put("ackedToKilledHosts", hosts.acknowledgedToKilled());
            fields.put("inDoubt", hosts.inDoubt());
        });
        result.moves().ifPresent(moves -> {
            fields.put("longestGapDuringMoveMs", moves.longestGapMillis());
            fields.put("ackedDuringMove", moves.acknowledged());
            fields.put("leaderChangesDuringMove", moves.leaderChanges());
        });
        if (!result.rejections().isEmpty()) {
            fields.put("rejectedClients", List.copyOf(result.rejections().keySet()));
        }
        return fields;
    }

    private static @Nullable Long boxed(OptionalLong value) {
        return value.isPresent() ? value.getAsLong() : null;
    }
}
