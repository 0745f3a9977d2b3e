package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code demo --embedded} with real host processes, a real ZooKeeper server and SIGKILL. */
@Timeout(300)
@Tag("slow")
class EmbeddedDemoTest {
    @Test
    @Tag("long")
    void shouldKeepEveryAcknowledgedRecordWhenAHostIsKilled(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("result.json");

        CommandRun run = CommandRun.of("demo", "--embedded", "--records", "100000", "--json", file.toString());

        assertEquals(0, run.exitCode(), run.describe());
        assertTrue(run.out().contains("local path"), run.describe());
        String json = Files.readString(file);
        assertEquals(100_000, field(json, "acked") + field(json, "inDoubt"), json);
        assertEquals(0, field(json, "lost") + field(json, "duplicated") + field(json, "outOfOrder"), json);
        assertTrue(field(json, "read") >= field(json, "acked"), json);
        assertTrue(field(json, "ackedToKilledHosts") > 0, json);
        assertTrue(field(json, "localRecords") > 0, json);
        assertTrue(field(json, "localRecords") < field(json, "sent"), json);
    }

    @Test
    void shouldRejectLocalCoordination() {
        CommandRun run = CommandRun.of("demo", "--embedded", "--coordination", "local");

        assertEquals(2, run.exitCode(), run.describe());
        assertTrue(run.err().contains("cannot share a local store"), run.describe());
    }

    private static long field(String json, String name) {
        Matcher matcher = Pattern.compile("\"" + name + "\" : (\\d+)").matcher(json);
        assertTrue(matcher.find(), name + " in " + json);
        return Long.parseLong(matcher.group(1));
    }
}
