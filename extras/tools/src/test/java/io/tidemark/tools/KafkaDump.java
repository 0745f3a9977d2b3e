package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.TestDeadline;
import io.tidemark.tools.system.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.tools.DumpLogSegments;

/** Runs Kafka's dump tool in a child process, because it prints to the standard streams and may exit. */
final class KafkaDump {
    private static final Duration TIMEOUT = TestDeadline.DEADLINE;
    /** A snapshot of a log without idempotent producers. */
    private static final int SNAPSHOT_BYTES_MIN = 18;

    private KafkaDump() {}

    /** Asserts that the tool accepts the segments, their indexes and the producer snapshots. */
    static void assertReadable(List<Path> segments) throws IOException {
        List<Path> snapshots = snapshotsBeside(segments);
        Path output = Files.createTempFile("kafka-dump", ".txt");
        try {
            String files = Stream.concat(
                            segments.stream()
                                    .flatMap(segment -> Stream.of(".log", ".index", ".timeindex")
                                            .map(suffix -> segment.toString().replace(".log", suffix))),
                            snapshots.stream().map(Path::toString))
                    .collect(Collectors.joining(","));
            ChildProcess tool = ChildProcess.start(new ChildProcess.Command(
                    "DumpLogSegments",
                    DumpLogSegments.class,
                    List.of("-Xmx256m"),
                    List.of("--deep-iteration", "--verify-index-only", "--files", files),
                    output));
            assertTrue(tool.awaitEnd(TIMEOUT), tool::tail);
            String text = Files.readString(output);
            for (String complaint : List.of(
                    "Exception",
                    "Mismatches",
                    "out of order",
                    "Found timestamp mismatch",
                    "trailing garbage",
                    "corrupt")) {
                assertEquals(-1, text.indexOf(complaint), complaint + ": " + tool.tail());
            }
            assertTrue(text.contains("isvalid: true"), tool::tail);
            boolean hasProducers =
                    snapshots.stream().anyMatch(snapshot -> snapshot.toFile().length() > SNAPSHOT_BYTES_MIN);
            assertEquals(hasProducers, text.contains(" currentTxnFirstOffset: "), tool::tail);
        } finally {
            Files.delete(output);
        }
    }

    private static List<Path> snapshotsBeside(List<Path> segments) throws IOException {
        List<Path> snapshots = new ArrayList<>();
        for (Path directory : segments.stream().map(Path::getParent).distinct().toList()) {
            try (Stream<Path> files = Files.list(directory)) {
                files.filter(file -> file.toString().endsWith(".snapshot")).forEach(snapshots::add);
            }
        }
        return snapshots;
    }
}
