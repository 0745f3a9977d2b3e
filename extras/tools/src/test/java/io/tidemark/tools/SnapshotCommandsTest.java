package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code log verify} and {@code log dump} on producer snapshots. */
class SnapshotCommandsTest {
    private static final int BATCHES = 4;
    private static final int ENTRY = 46;

    @TempDir
    Path data = Path.of("");

    private Path snapshot = Path.of("");

    @BeforeEach
    void writeDirectory() {
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            Log log = store.openLog(new TopicPartition("orders", 0), new UUID(1, 1), LogConfig.defaults());
            for (int i = 0; i < BATCHES; i++) {
                BatchBuilder builder = new BatchBuilder(200);
                builder.append(1_000_000, null, new byte[] {1});
                builder.append(1_000_000, null, new byte[] {2});
                log.replica().append(builder.buffer(), 0, builder.build(77, (short) 1, 2 * i), 5);
            }
            log.replica()
                    .producers()
                    .scheduleSnapshot(
                            2 * BATCHES,
                            into -> log.forEachBatch(
                                    0,
                                    2 * BATCHES,
                                    batch -> into.onBatch(
                                            batch.producerId(),
                                            batch.producerEpoch(),
                                            batch.baseSequence(),
                                            batch.baseOffset(),
                                            batch.nextOffset(),
                                            batch.maxTimestamp())));
        }
        snapshot = data.resolve("orders-0/00000000000000000008.snapshot");
    }

    private CommandRun verify() {
        return CommandRun.of("log", "verify", data.toString());
    }

    /** Changes a field and recomputes the checksum, so that only a comparison with the log detects it. */
    private void assertFound(int position, int value, String what) throws IOException {
        ByteBuffer good = ByteBuffer.wrap(Files.readAllBytes(snapshot));
        ByteBuffer bad = ByteBuffer.wrap(good.array().clone()).putInt(position, value);
        CRC32C crc = new CRC32C();
        crc.update(bad.duplicate().position(6));
        Files.write(snapshot, bad.putInt(2, (int) crc.getValue()).array());
        CommandRun run = verify();
        assertEquals(what.startsWith("position=10:") ? 1 : 0, run.exitCode(), run.describe());
        assertTrue(run.out().contains("file=" + snapshot) && run.out().contains(what), what + "\n" + run.describe());
        Files.write(snapshot, good.array());
    }

    @Test
    void shouldCompareSnapshotsWithTheBatches() throws IOException {
        CommandRun good = verify();
        assertEquals(0, good.exitCode(), good.describe());
        assertEquals("", good.out());
        assertFound(10 + 10, 7, "position=10: snapshot does not match the batch: {producerId=77");
        assertFound(10 + 18, 4, "position=10: snapshot refers to a batch that is not in the log: {producerId=77");
        assertFound(10 + 18, 9, "position=10: snapshot refers to a batch after its offset");
        assertFound(10 + BATCHES * ENTRY, 4, "position=194: snapshot does not match the preceding batch");
        assertFound(6, 3, "position=6: snapshot size does not match its entry count");
        Files.write(snapshot, new byte[30]);
        assertTrue(verify().out().contains("snapshot has an unknown version"), verify().describe());
        Files.move(snapshot, snapshot.resolveSibling("00000000000000000099.snapshot"));
        assertTrue(verify().out().startsWith("note: "), verify().describe());
    }

    @Test
    void shouldPrintTheContentsOfASnapshot() {
        CommandRun run = CommandRun.of("log", "dump", snapshot.toString());
        assertEquals(0, run.exitCode(), run.describe());
        assertEquals(BATCHES + 1, run.outLines().size(), run.describe());
        assertEquals(
                "producerId=77 producerEpoch=1 lastSequence=7 lastOffset=7 offsetDelta=1 timestamp=1000000",
                run.outLines().get(BATCHES));
    }
}
