package io.tidemark.log.io.retry;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreContract;
import io.tidemark.log.io.ObjectStoreException;
import io.tidemark.log.io.ObjectStoreException.Kind;
import io.tidemark.log.io.fake.MemoryObjectStore;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which requests are repeated, and for how long, in simulated time. */
class RetryingObjectStoreTest {
    private static final long SECOND_NS = 1_000_000_000;
    private static final byte[] BYTES = ObjectStoreContract.bytes(100);

    private final MemoryObjectStore memory = new MemoryObjectStore();
    private final RetryingObjectStore store = retrying(memory);
    private long nowNs;
    private int requests;

    private RetryingObjectStore retrying(ObjectStore inner) {
        return new RetryingObjectStore(inner, () -> Duration.ofSeconds(30), new RetryingObjectStore.Timer() {
            @Override
            public long nanoTime() {
                return nowNs;
            }

            @Override
            public void sleep(long ns) {
                nowNs += ns;
            }
        });
    }

    private static IOException failure(Kind kind) {
        return new ObjectStoreException(kind, "the request fails", null);
    }

    private void failFor(long seconds, IOException failure) {
        final long endNs = nowNs + seconds * SECOND_NS;
        requests = 0;
        memory.use((operation, key, request) -> {
            requests++;
            if (nowNs < endNs) {
                throw failure;
            }
            request.run();
        });
    }

    private List<Executable> everyCall() {
        return List.of(
                () -> store.replace("d/key", null, BYTES),
                () -> store.get("d/key", 100),
                () -> store.read("d/key", 0, 100),
                () -> store.list("d/", "", 1),
                () -> store.delete("d/key"),
                () -> store.put("d/key", 100, () -> new ByteArrayInputStream(BYTES)));
    }

    /** Returns the seconds for which the call was repeated. */
    private double assertGivesUp(IOException failure, Executable call) {
        final long startNs = nowNs;
        failFor(1_000, failure);
        assertSame(failure, assertThrows(IOException.class, call));
        return (double) (nowNs - startNs) / SECOND_NS;
    }

    @ParameterizedTest
    @EnumSource(names = {"TRANSIENT", "THROTTLED", "UNREACHABLE"})
    void shouldRepeatEveryCallWithinTheTimeout(Kind kind) throws Throwable {
        store.delete("d/key");
        for (final Executable call : everyCall()) {
            final double seconds = assertGivesUp(failure(kind), call);
            assertTrue(seconds > 20 && seconds < 30 && requests < 70, seconds + " s, " + requests);
            failFor(0, failure(kind));
            store.delete("d/key");

            failFor(20, failure(kind));
            call.execute();
        }
        assertArrayEquals(BYTES, memory.objects().get("d/key"));
    }

    @Test
    void shouldNotRepeatAFailureThatNeedsAnOperator() {
        for (final IOException failure :
                List.of(failure(Kind.PERMANENT), new NoSpaceException("full"), new AccessDeniedException("d"))) {
            for (final Executable call : everyCall()) {
                assertGivesUp(failure, call);
                assertEquals(1, requests);
            }
        }
    }

    @Test
    void shouldGiveAnUnknownFailureThreeQuickAttemptsExceptInAnUpload() {
        final List<Integer> counts = new ArrayList<>();
        for (final Executable call : everyCall()) {
            assertTrue(assertGivesUp(new IOException("reset"), call) < 0.05);
            counts.add(requests);
        }
        assertEquals(List.of(3, 3, 3, 3, 3, 1), counts);
    }

    @Test
    void shouldGiveUpEarlyOnAServerThatWasNeverReachedOrForACallerThatRepeats() {
        assertTrue(assertGivesUp(failure(Kind.UNREACHABLE), () -> store.delete("key")) <= 2.5);

        store.retryBriefly();

        assertTrue(assertGivesUp(failure(Kind.TRANSIENT), () -> store.delete("key")) <= 2.5);
        assertTrue(requests > 3);
        assertGivesUp(new IOException("reset"), () -> store.delete("key"));
        assertEquals(1, requests);
    }

    @Test
    void shouldSendALargeUploadOnlyThreeTimes() {
        final byte[] large = new byte[(1 << 20) + 1];

        assertGivesUp(
                failure(Kind.TRANSIENT), () -> store.put("key", large.length, () -> new ByteArrayInputStream(large)));

        assertEquals(3, requests);
    }

    @Test
    void shouldLeaveASecondBetweenThrottledWritesOfAKey() {
        final List<Long> timesNs = new ArrayList<>();
        memory.use((operation, key, request) -> {
            timesNs.add(nowNs);
            throw failure(Kind.THROTTLED);
        });

        assertThrows(IOException.class, () -> store.replace("key", null, BYTES));

        assertTrue(timesNs.size() > 20);
        for (int i = 1; i < timesNs.size(); i++) {
            assertTrue(timesNs.get(i) - timesNs.get(i - 1) > SECOND_NS, timesNs::toString);
        }
    }

    @Test
    void shouldNotOverwriteAnotherWriterAfterALostReply() throws IOException {
        memory.use((operation, key, request) -> {
            request.run();
            if (requests++ == 0) {
                memory.objects().put(key, new byte[1]);
                throw failure(Kind.TRANSIENT);
            }
        });

        assertNull(store.replace("key", null, BYTES));

        assertArrayEquals(new byte[1], memory.objects().get("key"));
    }

    /** Returns a store whose downloads break after a number of bytes. */
    private ObjectStore breakingAfter(int bytes, List<Object> positions) {
        memory.objects().put("key", BYTES);
        return (ObjectStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, (self, method, arguments) -> {
                    positions.add(arguments[1]);
                    return new FilterInputStream((InputStream) method.invoke(memory, arguments)) {
                        private int left = bytes;

                        @Override
                        public int read(byte[] into, int from, int length) throws IOException {
                            if (left == 0) {
                                throw new IOException("reset");
                            }
                            final int count = in.read(into, from, Math.min(left, length));
                            left -= Math.max(0, count);
                            return count;
                        }
                    };
                });
    }

    @Test
    void shouldResumeADownloadForAsLongAsItAdvances() throws IOException {
        final List<Object> positions = new ArrayList<>();
        try (InputStream in = retrying(breakingAfter(20, positions)).read("key", 0, 100)) {
            assertArrayEquals(BYTES, in.readAllBytes());
        }
        assertEquals(List.of(0L, 20L, 40L, 60L, 80L), positions);

        positions.clear();
        try (InputStream in = retrying(breakingAfter(0, positions)).read("key", 5, 10)) {
            assertThrows(IOException.class, in::readAllBytes);
        }
        assertEquals(List.of(5L, 5L, 5L), positions);
    }

    @Test
    void shouldEndAPauseOnAnInterrupt() {
        failFor(1_000, failure(Kind.TRANSIENT));
        Thread.currentThread().interrupt();

        assertThrows(
                InterruptedIOException.class,
                () -> new RetryingObjectStore(memory, () -> Duration.ofDays(1)).delete("key"));

        assertTrue(Thread.interrupted());
        assertEquals(1, requests);
    }
}
