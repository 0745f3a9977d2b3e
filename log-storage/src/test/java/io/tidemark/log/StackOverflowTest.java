package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.Sampled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A thread calls the log at every depth while it unwinds a stack overflow, and survives, as in a server's pool. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class StackOverflowTest {
    private static final int SUCCESSES = 20;
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(16_384).batchBytesMax(16_384).build();

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private int successes;
    private int overflows;

    @SuppressWarnings("InfiniteRecursion") // It ends in the overflow.
    private void recurse(Callable<?> call) throws Exception {
        try {
            recurse(call);
        } catch (final StackOverflowError expected) {
            overflows++;
        }
        if (successes < SUCCESSES) {
            call.call();
            successes++;
        }
    }

    /** Runs the check while the thread that overflowed is still alive. */
    private void overflow(Callable<?> call, Runnable check) throws Exception {
        successes = 0;
        final CountDownLatch checked = new CountDownLatch(1);
        final FutureTask<Object> task = new FutureTask<>(() -> {
            recurse(call);
            return call;
        });
        final Runnable body = () -> {
            task.run();
            new FutureTask<>(() -> checked.await(DEADLINE.toSeconds(), TimeUnit.SECONDS)).run();
        };
        new Thread(null, body, "request", 256 << 10).start();
        try {
            task.get();
            assertTrue(overflows > 1);
            check.run();
        } finally {
            checked.countDown();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 5000})
    @Sampled
    void shouldKeepAppendingFlushingAndCommitting(int size) throws Exception {
        final long end;
        try (Log log = Log.openShared(directory, CONFIG)) {
            final byte[] value = new byte[size];
            final Runnable others = () -> log.flush(log.append(value) + 1);
            overflow(() -> log.append(value), others);
            overflow(
                    () -> {
                        log.append(value);
                        log.flush();
                        return log;
                    },
                    others);
            overflow(
                    () -> {
                        log.positions().commit("reader", log.append(value));
                        return log;
                    },
                    others);
            assertFalse(log.isFailed());
            end = log.logEndOffset();
        }
        try (Log log = Log.open(directory)) {
            final List<LogRecord> records = log.read(0, Integer.MAX_VALUE);
            assertEquals(end, records.size());
            records.forEach(record -> assertEquals(size, record.value().length));
        }
    }

    @Test
    void shouldLetAnotherThreadCloseASingleWritersLog() throws Exception {
        final Log log = Log.openSingleWriter(directory, CONFIG);
        final byte[] value = new byte[10];

        overflow(() -> log.append(value), log::close);

        try (Log again = Log.open(directory)) {
            assertEquals(SUCCESSES, again.logEndOffset());
        }
    }

    @Test
    void shouldKeepAppendingAfterALongRunOfSmallRecords() throws Exception {
        final int run = 3000;
        final byte[] value = new byte[100];
        try (Log log = Unflushed.open(directory)) {
            for (int i = 0; i < run; i++) {
                log.append(value);
            }

            overflow(() -> log.append(value), () -> assertFalse(log.isFailed()));
        }
        try (Log log = Log.open(directory)) {
            assertEquals(run + SUCCESSES, log.read(0, Integer.MAX_VALUE).size());
        }
    }

    @Test
    void shouldCloseCompletely() throws Exception {
        final Log log = Log.open(directory);
        log.append(new byte[10]);

        overflow(
                () -> {
                    log.close();
                    return log;
                },
                () -> Log.open(directory).close());
    }

    @Test
    void shouldSkipNoRecordInATail() throws Exception {
        try (Log log = Log.openShared(directory, CONFIG);
                LogTail tail = log.tail(0)) {
            for (int i = 0; i < 2 * SUCCESSES; i++) {
                log.append(new byte[1000]);
            }
            assertTrue(tail.next(Duration.ZERO).isPresent());

            overflow(() -> tail.next(Duration.ZERO), () -> assertEquals(1 + SUCCESSES, tail.position()));
        }
    }
}
