package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Cuts the power at the steps of ordinary programs, so that {@code ImageVerifier} checks what is left. */
@Tag("slow")
class PowerFailureVerifyTest {
    private static final int STRIDE = Boolean.getBoolean("tidemark.long") ? 1 : 13;
    private static final Path DATA = Path.of("/data");
    private static final LogConfig CONFIG = LogConfig.builder()
            .segmentBytes(4096)
            .batchBytesMax(1024)
            .retentionAge(LogConfig.FOREVER)
            .build();

    private static void append(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(new byte[700]);
        }
    }

    private static void consume(LogStore store, String name) {
        Log log = store.openStandalone(new TopicPartition(name, 0), CONFIG, false);
        append(log, 7);
        log.positions().commit("relay", log.logEndOffset() - 1);
        append(log, 12);
        log.positions().deleteConsumedRecords();
        store.changeRetention(new TopicPartition(name, 0), Duration.ofDays(log.logEndOffset()), LogConfig.UNLIMITED);
        log.truncateTo(log.logEndOffset() - 3);
        append(log, 6);
        store.maintain();
        append(log, 6);
        log.close();
    }

    @Test
    void shouldAcceptAStandaloneLog() throws IOException {
        walk(store -> consume(store, "log"));
    }

    @Test
    void shouldAcceptANamedLog() throws IOException {
        walk(store -> consume(store, "orders"));
    }

    // The high watermark passes records that are not flushed.
    @Test
    void shouldAcceptABrokersDirectory() throws IOException {
        TopicPartition orders = new TopicPartition("orders", 0);
        walk(store -> {
            store.replicas().life().bind("cluster-a", 1);
            store.replicas().life().beginIncarnation(store.replicas().life().previousIncarnation() + 2);
            Log log = store.openReplica(orders, new UUID(1, 1), CONFIG, () -> 0);
            append(log, 7);
            store.replicas().checkpointHighWatermarks(() -> Map.of(orders, log.logEndOffset()));
            log.flush();
            append(log, 12);
            store.replicas().checkpointHighWatermarks(() -> Map.of(orders, log.logEndOffset()));
            store.maintain();
        });
    }

    private static void walk(Consumer<LogStore> program) throws IOException {
        long seed = TestSeed.get();
        boolean hasCrashed = true;
        for (long step = 1; hasCrashed; step += STRIDE) {
            FaultyFileSystem disk = new FaultyFileSystem(new MemoryFileSystem(8192), seed);
            disk.crashAt(step);
            for (int run = 0; run < 2 && !disk.hasCrashed(); run++) {
                try (LogStore store = CrashScript.open(DATA, disk)) {
                    program.accept(store);
                } catch (StorageException e) {
                    assertTrue(disk.hasCrashed(), e::toString);
                }
            }
            hasCrashed = disk.hasCrashed();
            PowerFailures.writeDurableImage(disk, DATA, Path.of("/durable"));
            PowerFailures.writeImage(disk, DATA, Path.of("/random"), seed + step);
        }
    }
}
