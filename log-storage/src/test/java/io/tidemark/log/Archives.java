package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.function.Executable;

/** Writes and checks logs with an archive. A record's value and timestamp follow from its offset. */
final class Archives {
    static final Duration WAIT = TestDeadline.DEADLINE;

    /** Checks retention often, so that local segments go soon after their upload. */
    static final LogStoreConfig EAGER =
            LogStoreConfig.builder().retentionInterval(Duration.ofMillis(5)).build();

    static final MemoryObjectStore.Network DOWN = (operation, key, request) -> {
        throw new IOException("connection refused");
    };

    private Archives() {}

    /** Keeps everything in the archive, and as little as possible on the disk. */
    static LogConfig.Builder tiered(ObjectStore store) {
        return small(store).cleanupPolicy(CleanupPolicy.NONE).localRetentionBytes(0);
    }

    static LogConfig.Builder small(ObjectStore store) {
        return Unflushed.builder().remote(store).segmentBytes(16 << 10).batchBytesMax(16 << 10);
    }

    static byte[] value(long offset) {
        return ("record " + offset + " ".repeat(200)).getBytes(UTF_8);
    }

    static long timeOf(long offset) {
        return 1_000 + 10 * offset;
    }

    /** Appends batches of five records. */
    static void append(Log log, int batches) {
        final BatchBuilder batch = new BatchBuilder(4_096);
        for (int i = 0; i < batches; i++) {
            batch.reset();
            for (long offset = log.logEndOffset(); batch.recordCount() < 5; offset++) {
                batch.append(timeOf(offset), null, value(offset));
            }
            log.append(batch);
        }
    }

    /** Appends and uploads until the first records are only in the archive. */
    static void spill(Log log, int batches) throws InterruptedException {
        append(log, batches);
        final long end = log.upload(WAIT);
        await(() -> log.remoteStatus().localStartOffset() >= end - 100);
    }

    static void assertRecords(Log log, long from, long to) {
        assertEquals(from, log.logStartOffset());
        assertEquals(to, log.logEndOffset());
        try (LogTail tail = log.tail(from)) {
            for (long offset = from; offset < to; offset++) {
                assertRecord(offset, tail.next(Duration.ZERO).orElseThrow());
            }
        } catch (final InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    static void assertRecord(long offset, LogRecord record) {
        assertEquals(offset, record.offset());
        assertArrayEquals(value(offset), record.value());
    }

    static List<String> dataKeys(MemoryObjectStore store) {
        return store.objects().keySet().stream()
                .filter(key -> key.endsWith(".data"))
                .toList();
    }

    static void await(BooleanSupplier condition) {
        TestDeadline.await("the state of the archive", condition);
    }

    static <T extends Throwable> T assertFails(Class<T> type, String part, Executable call) {
        final T thrown = assertThrows(type, call);
        assertTrue(String.valueOf(thrown.getMessage()).contains(part), thrown::toString);
        return thrown;
    }
}
