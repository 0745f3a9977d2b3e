package io.tidemark.tools.admin;

import io.tidemark.client.MoveOptions;
import io.tidemark.client.MoveProgress;
import io.tidemark.client.PartitionMove;
import io.tidemark.tools.cli.JsonText;
import io.tidemark.tools.cli.UnitOptions;
import java.io.PrintStream;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options and the output of the commands that plan and move replicas. */
final class MoveFlags {
    /** Progress is printed in at most this many steps. */
    private static final int STEPS = 50;

    @Option(names = "--dry-run", description = "Print the planned reassignments, and change nothing.")
    private boolean dryRun;

    @Option(
            names = "--throttle",
            paramLabel = "RATE",
            converter = ByteRate.class,
            description = "The replication throttle until the replicas have moved: " + ByteRate.SYNTAX + ".")
    private @Nullable Long throttle;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            converter = UnitOptions.Seconds.class,
            description =
                    "Exit with 1 after this long, such as 90 or 2h. Repeat the command to resume. Default: no limit.")
    private @Nullable Double timeoutSeconds;

    private @Nullable MoveProgress printed;

    boolean isDryRun() {
        return dryRun;
    }

    boolean isAnySet() {
        return dryRun || throttle != null || timeoutSeconds != null;
    }

    /** Returns options that print the progress to {@code err}. */
    MoveOptions options(PrintStream err) {
        MoveOptions options = MoveOptions.defaults().withDryRun(dryRun).withProgress(now -> report(err, now));
        if (throttle != null) {
            options = options.withThrottle(throttle);
        }
        return timeoutSeconds == null
                ? options
                : options.withTimeout(Duration.ofMillis((long) Math.ceil(timeoutSeconds * 1000)));
    }

    private void report(PrintStream err, MoveProgress now) {
        boolean isDue = printed == null
                || !printed.waitingFor().equals(now.waitingFor())
                || (now.completed() - printed.completed()) * STEPS
                        >= now.moves().size();
        if (isDue && (!now.moves().isEmpty() || !now.waitingFor().isEmpty())) {
            printed = now;
            err.println("moving: completed=" + now.completed() + " partitions="
                    + now.moves().size()
                    + (now.waitingFor().isEmpty()
                            ? ""
                            : " waitingForBrokers=" + TopicPrinter.brokers(now.waitingFor())));
        }
    }

    /** Prints the result. Its JSON is also a plan for {@code topic reassign start}. */
    void print(PrintStream out, String done, MoveProgress result, boolean isJson) {
        if (isJson) {
            JsonText.print(out, json -> {
                json.writeStartObject();
                ReassignPrinter.writePlan(json, result.moves());
                json.writeBooleanField("dryRun", dryRun);
                json.writeNumberField("copies", result.copies());
                json.writeNumberField("completed", result.completed());
                json.writeEndObject();
            });
            return;
        }
        if (dryRun) {
            for (PartitionMove move : result.moves()) {
                out.println("topic=" + move.topic() + " partition=" + move.partition() + " replicas="
                        + TopicPrinter.brokers(move.replicas()));
            }
        }
        out.println((dryRun ? "dry run, nothing was changed:" : done) + " partitions="
                + result.moves().size() + " copies=" + result.copies());
    }
}
