package io.tidemark.tools.admin;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.PartitionOutcome;
import io.tidemark.client.TopicDescription;
import io.tidemark.tools.cli.JsonText;
import io.tidemark.tools.system.Terminal;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;

/** Prints reassignments and per-partition results. */
final class ReassignPrinter {
    private static final String ROW = "%-24s %9s  %6s  %-12s %-12s %-12s %-12s%n";

    private ReassignPrinter() {}

    /** Prints a plan in the JSON format that {@code start} and the controller's inbox accept. */
    static void plan(PrintStream out, List<PartitionMove> moves) {
        JsonText.print(out, json -> {
            json.writeStartObject();
            writePlan(json, moves);
            json.writeEndObject();
        });
    }

    static void writePlan(JsonGenerator json, List<PartitionMove> moves) throws IOException {
        json.writeNumberField("version", 1);
        json.writeArrayFieldStart("partitions");
        for (PartitionMove move : moves) {
            json.writeStartObject();
            json.writeStringField("topic", move.topic());
            json.writeNumberField("partition", move.partition());
            JsonText.writeBrokers(json, "replicas", move.replicas());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    /** Prints changes to standard output and rejections to standard error. Returns the exit code. */
    static int outcomes(Terminal terminal, String done, List<PartitionOutcome> outcomes) {
        int exitCode = 0;
        for (PartitionOutcome outcome : outcomes) {
            if (!outcome.isMet()) {
                terminal.err().println(outcome.message());
                exitCode = 1;
            } else if (outcome.isChanged()) {
                terminal.out().println(done + " topic=" + outcome.topic() + " partition=" + outcome.partition());
            }
        }
        terminal.out()
                .println("partitions=" + outcomes.size() + " changed="
                        + outcomes.stream().filter(PartitionOutcome::isChanged).count() + " refused="
                        + outcomes.stream().filter(outcome -> !outcome.isMet()).count());
        return exitCode;
    }

    static void status(PrintStream out, List<TopicDescription> topics, boolean isJson) {
        if (isJson) {
            JsonText.print(out, json -> {
                json.writeStartArray();
                for (TopicDescription topic : topics) {
                    for (PartitionDescription partition : topic.partitions()) {
                        if (partition.isReassigning()) {
                            json.writeStartObject();
                            json.writeStringField("topic", topic.name());
                            TopicPrinter.writeFields(json, partition);
                            JsonText.writeBrokers(json, "ready", ready(partition));
                            json.writeEndObject();
                        }
                    }
                }
                json.writeEndArray();
            });
            return;
        }
        int moves = 0;
        for (TopicDescription topic : topics) {
            for (PartitionDescription partition : topic.partitions()) {
                if (partition.isReassigning()) {
                    if (moves++ == 0) {
                        out.printf(ROW, "topic", "partition", "leader", "replicas", "adding", "ready", "removing");
                    }
                    out.printf(
                            ROW,
                            topic.name(),
                            partition.partition(),
                            partition.leader() < 0 ? "none" : partition.leader(),
                            TopicPrinter.brokers(partition.assignment()),
                            TopicPrinter.brokers(partition.adding()),
                            TopicPrinter.brokers(ready(partition)),
                            TopicPrinter.brokers(partition.removing()));
                }
            }
        }
        out.println("reassigning=" + moves);
    }

    /** The added replicas that are in sync. */
    private static List<Integer> ready(PartitionDescription partition) {
        return partition.adding().stream().filter(partition.isr()::contains).toList();
    }
}
