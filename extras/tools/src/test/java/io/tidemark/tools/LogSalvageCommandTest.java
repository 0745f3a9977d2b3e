package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Producer;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.TransactionMarker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands that the log guide gives for a corrupt log. */
class LogSalvageCommandTest {
    @TempDir
    Path root = Path.of("");

    private CommandRun run(String line) {
        return CommandRun.of(line.replaceAll("^tidemark | +#.*", "")
                .replace("DIR", root.toString())
                .split(" "));
    }

    @Test
    @Tag("slow")
    void shouldSalvageWhatTheDryRunAnnounced() throws IOException {
        try (Log log = Log.open(root)) {
            List.of("pears", "plums", "figs").forEach(value -> log.append(value.getBytes(ISO_8859_1)));
        }
        Path segment = root.resolve("log-0/00000000000000000000.log");
        Path original = Path.of(segment + ".damaged");
        String corrupt = Files.readString(segment, ISO_8859_1).replace("plums", "plugs");
        Files.writeString(segment, corrupt, ISO_8859_1);
        List<String> steps = Files.readAllLines(Path.of("../../docs/guide/log-failures.md")).stream()
                .filter(line -> line.startsWith("tidemark log salvage"))
                .toList();
        String lost = "LOST log=log-0 fromOffset=1 nextValidOffset=2";

        CommandRun dry = run(steps.get(0));
        assertEquals(1, dry.exitCode(), dry.describe());
        assertTrue(dry.outLines().contains(lost), dry.describe());
        assertEquals(corrupt, Files.readString(segment, ISO_8859_1));
        assertFalse(Files.exists(original));

        CommandRun real = run(steps.get(1));
        assertEquals(0, real.exitCode(), real.describe());
        assertTrue(real.outLines().containsAll(List.of(lost, "kept " + original)), real.describe());
        assertFalse(real.err().contains("elect-unclean"), real.describe());
        assertEquals(corrupt, Files.readString(original, ISO_8859_1));

        assertEquals(0, run(steps.get(0)).exitCode());
        try (Log log = Log.open(root)) {
            assertEquals(2, log.read(0, 10).size());
        }
        CommandRun verify = run("log verify DIR");
        assertEquals(0, verify.exitCode(), verify.describe());
    }

    @Test
    @Tag("slow")
    void shouldSayHowABrokersLastCopyServesAgain() throws IOException {
        try (Broker broker = Broker.start(BrokerConfig.builder()
                        .brokerId(1)
                        .dataDirectory(root)
                        .coordination("local:")
                        .build());
                Producer producer = broker.client().producer()) {
            broker.client().admin().createTopic("orders", 1, 1);
            producer.send("orders", null, "plums".getBytes(ISO_8859_1)).join();
        }
        Path segment = root.resolve("orders-0/00000000000000000000.log");
        Files.writeString(segment, Files.readString(segment, ISO_8859_1).replace("plums", "plugs"), ISO_8859_1);

        CommandRun run = run("log salvage DIR/orders-0");

        assertEquals(0, run.exitCode(), run.describe());
        assertTrue(run.err().contains("tidemark topic elect-unclean TOPIC --accept-loss"), run.describe());
    }

    @Test
    void shouldListHiddenRecordsAndSayHowToReadThem() throws IOException {
        BatchBuilder batch = new BatchBuilder(256).transactional(true);
        try (Log log = Log.open(root)) {
            batch.append(1, null, "plums".getBytes(ISO_8859_1));
            log.replica().append(batch.buffer(), 0, batch.build(7, (short) 0, 0), 0);
            for (int number = 1; number <= 2; number++) {
                new TransactionMarker(7, (short) 0, true, number, number == 1 ? 0 : 2).build(batch, 1);
                log.replica().append(batch.buffer(), 0, batch.length(), 0);
            }
        }
        Path segment = root.resolve("log-0/00000000000000000000.log");
        byte[] bytes = Files.readAllBytes(segment);
        Arrays.fill(bytes, bytes.length - 2 * batch.length(), bytes.length - batch.length(), (byte) 0);
        Files.write(segment, bytes);

        for (String line : List.of("log salvage DIR --dry-run", "log salvage DIR")) {
            CommandRun run = run(line);
            assertTrue(
                    run.outLines().contains("HIDDEN log=log-0 producerId=7 firstOffset=0 nextOffset=1 records=1"),
                    run.describe());
            assertTrue(run.err().contains("tidemark log dump DIR --records"), run.describe());
        }
        CommandRun dump = run("tidemark log dump DIR --records");
        assertEquals(0, dump.exitCode(), dump.describe());
        assertTrue(dump.outLines().toString().contains("plums"), dump.describe());
    }

    @Test
    void shouldNameADirectoryWithoutALog() {
        CommandRun run = run("log salvage DIR");
        assertEquals(1, run.exitCode());
        assertTrue(run.err().contains("not a data directory: directory=" + root), run.describe());
    }
}
