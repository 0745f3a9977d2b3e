package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.memory.Buffers;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** A null or extreme argument works, or fails that call alone. */
@SuppressWarnings("NullAway")
class LogArgumentsTest {
    private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final UUID ID = new UUID(1, 2);

    @TempDir
    Path root;

    private static void rejected(Class<? extends Throwable> type, Executable... calls) {
        for (int i = 0; i < calls.length; i++) {
            assertThrows(type, calls[i], "call=" + i);
        }
    }

    @Test
    void shouldKeepTheStoreIntact() {
        final LogConfig config = Unflushed.CONFIG;
        try (LogStore store = LogStore.open(
                root, LogStoreConfig.builder().retentionInterval(Duration.ZERO).build())) {
            try (Log log = store.openLog(PARTITION, ID, config)) {
                log.append(new byte[1]);
            }
            rejected(
                    NullPointerException.class,
                    () -> store.openLog(PARTITION, null, config),
                    () -> store.openLog(PARTITION, new UUID(3, 4), null),
                    () -> store.openLog(PARTITION, ID, config, (LongSupplier) null),
                    () -> store.onOwnerWork(null),
                    () -> store.onCorruption(null),
                    () -> store.reconfigure(PARTITION, null),
                    () -> Unflushed.builder().durability(null).build(),
                    () -> store.delete(PARTITION, null),
                    () -> store.replicas().saveReplicaMetadata(PARTITION, ID, null),
                    () -> store.recoverAll(config, Runnable::run, null));
            final Log log = store.openLog(PARTITION, ID, config);
            store.changeRetention(PARTITION, FOREVER, Long.MAX_VALUE);
            rejected(
                    IllegalArgumentException.class,
                    () -> store.changeRetention(PARTITION, FOREVER, -1),
                    () -> store.changeRetention(PARTITION, Duration.ofMillis(-1), 1));
            store.maintain();
            assertEquals(1, log.read(0, Integer.MAX_VALUE).size());
            assertFalse(log.isFailed());
        }
    }

    @Test
    void shouldKeepTheLogAndItsTailUsable() throws InterruptedException {
        assertThrows(NullPointerException.class, () -> Log.openShared(root, null));
        try (Log log = Log.open(root);
                LogSlice slice = new LogSlice();
                LogTail tail = log.tail(0)) {
            assertEquals(Optional.empty(), tail.next(FOREVER.negated()));
            Thread.currentThread().interrupt();
            assertThrows(InterruptedException.class, () -> tail.next(FOREVER));
            assertThrows(InvalidBatchException.class, () -> log.append(new byte[2 << 20]));
            log.append(new byte[1]);
            rejected(
                    NullPointerException.class,
                    () -> tail.poll(null, 1, FOREVER),
                    () -> log.read(0, 1, 1, null),
                    () -> log.forEachBatch(0, 1, null));
            assertEquals(0, tail.next(FOREVER).orElseThrow().offset());
            assertTrue(log.read(0, Integer.MIN_VALUE, Long.MAX_VALUE, slice));
            assertEquals(0, log.offsetForTimestamp(Long.MIN_VALUE));
            assertEquals(Log.NO_OFFSET, log.offsetForTimestamp(Long.MAX_VALUE));
            log.truncateFullyAndStartAt(Long.MAX_VALUE);
            assertThrows(InvalidBatchException.class, () -> log.append(new byte[1]));
        }
        try (Log log = Log.open(root);
                ReadOnlyLog reader = Log.openReadOnly(root)) {
            assertEquals(Long.MAX_VALUE, log.logEndOffset());
            assertEquals(List.of(), reader.read(Long.MAX_VALUE, 1));
        }
    }

    @Test
    void shouldKeepABatchValid() {
        final BatchBuilder batch = new BatchBuilder(1024);
        final MutableDirectBuffer source = Buffers.wrap(new byte[8]);
        rejected(
                IllegalArgumentException.class,
                () -> new BatchBuilder(ByteBuffer.allocateDirect(1024).asReadOnlyBuffer()),
                () -> batch.append(0, source, 0, -2, 0, 1));
        assertThrows(NullPointerException.class, () -> batch.append(0, null, 0, 1, 0, 1));
        batch.append(Long.MAX_VALUE, source, 0, -1, 0, 8);
        try (Log log = Log.open(root)) {
            log.append(batch);
            assertEquals(1, log.logEndOffset());
        }
    }
}
