package io.tidemark.tools.perf;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.Acks;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.cli.JsonText;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.system.Machine;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark perf}: measures a running cluster. */
@Command(
        name = "perf",
        description = {
            "Measures a cluster's produce and consume throughput and its acknowledgement latency.",
            "Runs three phases on a temporary topic: produce with --in-flight records outstanding, "
                    + "consume them, then produce one record at a time."
        })
public final class PerfCommand extends ClientCommand implements Runnable {
    private static final int SECONDS_MAX = 3600;
    private static final int RECORD_BYTES_MAX = 1 << 20;
    private static final int IN_FLIGHT_MAX = 1 << 20;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            converter = UnitOptions.WholeSeconds.class,
            defaultValue = "5",
            description = "Maximum duration of each phase, such as 30 or 2m (default: ${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--record-size",
            paramLabel = "BYTES",
            converter = UnitOptions.Bytes.class,
            defaultValue = "100",
            description = "The size of each value, such as 100 or 1KiB (default: ${DEFAULT-VALUE}).")
    private int recordBytes;

    @Option(
            names = "--in-flight",
            paramLabel = "N",
            defaultValue = "8192",
            description = "Maximum number of unacknowledged records (default: ${DEFAULT-VALUE}).")
    private int inFlight;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "3",
            description = "Number of partitions (default: ${DEFAULT-VALUE}).")
    private int partitions;

    @Option(
            names = "--acks",
            paramLabel = "all|leader",
            defaultValue = "all",
            description = "The acknowledgement level (default: ${DEFAULT-VALUE}).")
    private Acks acks = Acks.ALL;

    @Option(names = "--json", description = "Print a JSON object.")
    private boolean json;

    @Override
    public void run() {
        requireInRange();
        String topic = "tidemark-perf-" + Long.toHexString(Machine.nanoTime());
        try (Client client = cluster.connect()) {
            Admin admin = client.admin();
            admin.createTopic(NewTopic.builder(topic).partitions(partitions).build());
            LoadResult result;
            try {
                result = new ClusterLoad(
                                client,
                                new ClusterLoad.Plan(topic, Duration.ofSeconds(seconds), recordBytes, inFlight, acks))
                        .run();
            } finally {
                admin.deleteTopic(topic);
            }
            if (json) {
                printJson(result);
            } else {
                print(out(), result);
            }
        }
    }

    private void requireInRange() {
        boolean isInRange = seconds >= 1
                && seconds <= SECONDS_MAX
                && recordBytes >= 1
                && recordBytes <= RECORD_BYTES_MAX
                && inFlight >= 1
                && inFlight <= IN_FLIGHT_MAX
                && acks != Acks.NONE;
        if (!isInRange) {
            throw usageError(
                    "the values are out of range: seconds=" + seconds + " (1 to " + SECONDS_MAX + "), recordSize="
                            + recordBytes + " (1 to " + RECORD_BYTES_MAX + "), inFlight=" + inFlight + " (1 to "
                            + IN_FLIGHT_MAX + "), acks=" + acks + " (all or leader)");
        }
    }

    private void print(PrintStream out, LoadResult result) {
        out.printf(
                "produced  %,12d records, %,11d records/s, %,9.1f MB/s%n",
                result.acknowledged(), result.producedPerSecond(), megabytes(result.producedPerSecond()));
        out.printf(
                "consumed  %,12d records, %,11d records/s, %,9.1f MB/s%n",
                result.consumed(), result.consumedPerSecond(), megabytes(result.consumedPerSecond()));
        print(out, "acknowledged under load", result.loaded());
        print(out, "acknowledged alone", result.alone());
    }

    private double megabytes(long perSecond) {
        return perSecond * (double) recordBytes / 1_000_000;
    }

    private static void print(PrintStream out, String name, LoadResult.Latency latency) {
        out.printf(
                "%-24s p50 %,d µs, p99 %,d µs, p99.9 %,d µs, max %,d µs%n",
                name, latency.p50Micros(), latency.p99Micros(), latency.p999Micros(), latency.maxMicros());
    }

    private void printJson(LoadResult result) {
        JsonText.print(out(), generator -> {
            generator.writeStartObject();
            generator.writeNumberField("recordBytes", recordBytes);
            generator.writeNumberField("acknowledged", result.acknowledged());
            generator.writeNumberField("producedPerSecond", result.producedPerSecond());
            generator.writeNumberField("consumed", result.consumed());
            generator.writeNumberField("consumedPerSecond", result.consumedPerSecond());
            write(generator, "loadedMicros", result.loaded());
            write(generator, "aloneMicros", result.alone());
            generator.writeEndObject();
        });
    }

    private static void write(JsonGenerator generator, String name, LoadResult.Latency latency) throws IOException {
        generator.writeObjectFieldStart(name);
        generator.writeNumberField("p50", latency.p50Micros());
        generator.writeNumberField("p99", latency.p99Micros());
        generator.writeNumberField("p999", latency.p999Micros());
        generator.writeNumberField("max", latency.maxMicros());
        generator.writeEndObject();
    }
}
