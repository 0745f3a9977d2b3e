package io.tidemark.log.io;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.ObjectStore.Versioned;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What every {@link ObjectStore} must do. */
public abstract class ObjectStoreContract {
    protected ObjectStore store;

    /** Returns a new client of this test's location, which is empty when the test begins. */
    protected abstract ObjectStore newClient() throws IOException;

    /** Returns how many writers compete. */
    protected int writers() {
        return 4;
    }

    /** Returns how often concurrent writers compete. */
    protected int rounds() {
        return 50;
    }

    /** Whether a repeated request may make {@code replace} return null for a write that has succeeded. */
    protected boolean repeatsRequests() {
        return false;
    }

    @BeforeEach
    protected void openStore() throws IOException {
        store = newClient();
        // A directory store needs this before any other write.
        store.replace("first", null, bytes(1));
    }

    @AfterEach
    protected void closeStore() throws IOException {
        if (store != null) {
            store.close();
        }
    }

    /** Returns bytes that depend only on their number. */
    public static byte[] bytes(int count) {
        final byte[] bytes = new byte[count];
        new Random(count).nextBytes(bytes);
        return bytes;
    }

    protected void put(String key, byte[] bytes) throws IOException {
        store.put(key, bytes.length, () -> new ByteArrayInputStream(bytes));
    }

    protected byte[] read(String key, long position, long length) throws IOException {
        try (InputStream in = store.read(key, position, length)) {
            final byte[] bytes = in.readAllBytes();
            assertEquals(-1, in.read());
            return bytes;
        }
    }

    private String replace(String key, String version, byte[] bytes) throws IOException {
        final String next = store.replace(key, version, bytes);
        final Versioned found = store.get(key, bytes.length);
        assertArrayEquals(bytes, found.bytes());
        if (next != null || !repeatsRequests()) {
            assertEquals(found.version(), next);
        }
        return found.version();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 256 << 10, (1 << 20) + 1})
    void shouldShowAnObjectToEveryClient(int size) throws IOException {
        put("a/b/object-0.log", bytes(size));

        try (ObjectStore other = newClient()) {
            assertEquals(store.location(), other.location());
            assertArrayEquals(bytes(size), other.get("a/b/object-0.log", size).bytes());
            assertEquals(List.of("a/b/object-0.log"), other.list("a/b/", "", 10));
        }
        assertArrayEquals(bytes(size), read("a/b/object-0.log", 0, size + 1L));
    }

    @Test
    void shouldOverwriteAnObjectWithAShorterOne() throws IOException {
        put("key", bytes(100));
        final String version = store.get("key", 100).version();

        put("key", bytes(10));

        assertArrayEquals(bytes(10), store.get("key", 100).bytes());
        assertNotEquals(version, store.get("key", 100).version());
    }

    @Test
    void shouldTakeOnlyTheGivenLengthOfTheContent() throws IOException {
        store.put("key", 10, () -> new ByteArrayInputStream(bytes(100)));

        assertArrayEquals(Arrays.copyOf(bytes(100), 10), store.get("key", 100).bytes());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1000, 512 << 10})
    void shouldWriteNothingIfTheContentEndsEarly(int size) throws IOException {
        put("d/old", bytes(5));

        for (final String key : List.of("d/old", "d/new")) {
            assertThrows(
                    IOException.class, () -> store.put(key, size + 1L, () -> new ByteArrayInputStream(bytes(size))));
        }

        assertArrayEquals(bytes(5), store.get("d/old", 5).bytes());
        assertEquals(List.of("d/old"), store.list("d/", "", 10));
    }

    @ParameterizedTest
    @ValueSource(strings = {"open", "open empty", "read", "read unchecked", "close"})
    void shouldWriteNothingAndKeepTheCauseIfTheContentThrows(String where) throws IOException {
        final IOException checked = new IOException("the disk fails");
        final RuntimeException unchecked = new IllegalStateException("the segment is closed");
        final InputStream failing = new InputStream() {
            @Override
            public int read() throws IOException {
                if (where.equals("read unchecked")) {
                    throw unchecked;
                }
                throw checked;
            }

            @Override
            public int read(byte[] into, int from, int length) throws IOException {
                return read();
            }

            @Override
            public void close() throws IOException {
                if (where.equals("close")) {
                    throw checked;
                }
            }
        };
        final int good = 512 << 10;
        final long length = where.equals("open empty") ? 0 : where.equals("close") ? good : good + 1;

        final Throwable thrown = assertThrows(
                Exception.class,
                () -> store.put("d/key", length, () -> {
                    if (where.startsWith("open")) {
                        throw checked;
                    }
                    return new SequenceInputStream(new ByteArrayInputStream(bytes(good)), failing);
                }));

        assertTrue(
                Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
                        .anyMatch((where.equals("read unchecked") ? unchecked : checked)::equals),
                thrown::toString);
        assertNull(store.get("d/key", Integer.MAX_VALUE));
        assertEquals(List.of(), store.list("d/", "", 10));
    }

    @Test
    void shouldCloseEveryStreamOfTheContent() throws IOException {
        final AtomicInteger open = new AtomicInteger();
        final ObjectStore.Content content = () -> {
            open.incrementAndGet();
            return new ByteArrayInputStream(bytes(100)) {
                @Override
                public void close() {
                    open.decrementAndGet();
                }
            };
        };

        store.put("key", 100, content);
        assertEquals(0, open.get());
        assertThrows(IOException.class, () -> store.put("key", 101, content));
        assertEquals(0, open.get());
    }

    @Test
    void shouldReturnNullForAnAbsentObject() throws IOException {
        put("d/key-1", bytes(1));

        for (final String key : List.of("absent", "d/key", "other/key")) {
            assertNull(store.get(key, 10), key);
            assertNull(store.read(key, 0, 10), key);
            assertNull(store.read(key, 10, 10), key);
        }
    }

    @Test
    void shouldRefuseToGetAnObjectAboveTheLimit() throws IOException {
        put("key", bytes(100));

        assertEquals(100, store.get("key", 100).bytes().length);
        assertThrows(IOException.class, () -> store.get("key", 99));
    }

    @Test
    void shouldReadRangesUpToTheEnd() throws IOException {
        final byte[] bytes = bytes(1000);
        put("key", bytes);

        assertArrayEquals(Arrays.copyOfRange(bytes, 0, 1), read("key", 0, 1));
        assertArrayEquals(Arrays.copyOfRange(bytes, 10, 30), read("key", 10, 20));
        assertArrayEquals(Arrays.copyOfRange(bytes, 999, 1000), read("key", 999, 1));
        assertArrayEquals(Arrays.copyOfRange(bytes, 999, 1000), read("key", 999, 2));
        assertArrayEquals(bytes, read("key", 0, Long.MAX_VALUE));
        assertArrayEquals(Arrays.copyOfRange(bytes, 10, 1000), read("key", 10, Long.MAX_VALUE));
        for (final long past : new long[] {1000, 1001, 1L << 40}) {
            assertEquals(0, read("key", past, 10).length);
        }
    }

    @Test
    void shouldReadSingleBytesAndSkip() throws IOException {
        put("key", new byte[] {1, -1, 3, 4, 5});

        try (InputStream in = store.read("key", 1, 3)) {
            assertEquals(0, in.read(new byte[1], 0, 0));
            assertEquals(255, in.read());
            in.skipNBytes(1);
            assertEquals(4, in.read());
            assertEquals(-1, in.read());
        }
    }

    @Test
    void shouldReleaseStreamsThatAreClosedEarly() throws IOException {
        final byte[] bytes = bytes(256 << 10);
        put("key", bytes);

        for (int i = 0; i < 100; i++) {
            try (InputStream in = store.read("key", i, bytes.length)) {
                assertEquals(bytes[i], (byte) in.read());
            }
        }
    }

    @Test
    void shouldServeSixteenOpenStreams() throws IOException {
        final byte[] bytes = bytes(256 << 10);
        put("key", bytes);
        final List<InputStream> streams = new ArrayList<>();

        for (int i = 0; i < 16; i++) {
            streams.add(store.read("key", 0, bytes.length));
        }

        for (final InputStream stream : streams) {
            try (stream) {
                assertArrayEquals(bytes, stream.readAllBytes());
            }
        }
    }

    @Test
    void shouldListOneDirectoryInOrderAndInPages() throws IOException {
        final List<String> keys = List.of("d/0", "d/1-a", "d/1.a", "d/10", "d/2", "d/a");
        for (final String key : List.of("d/a", "d/10", "d/0", "d/2", "d/1.a", "d/1-a", "d-1", "d0/x", "c/x", "e")) {
            put(key, bytes(1));
        }

        assertEquals(keys, store.list("d/", "", Integer.MAX_VALUE));
        assertEquals(keys, store.list("d/", "c/x", 6));
        assertEquals(keys.subList(0, 5), store.list("d/", "", 5));
        assertEquals(keys.subList(2, 4), store.list("d/", "d/1-a", 2));
        assertEquals(keys.subList(4, 5), store.list("d/", "d/11", 1));
        assertEquals(List.of(), store.list("d/", "d/a", 10));
        assertEquals(List.of(), store.list("d/", "e", 10));
        assertEquals(List.of(), store.list("absent/", "", 10));
    }

    @Test
    void shouldDeleteAnObjectOnlyIfItExists() throws IOException {
        put("d/a", bytes(1));
        put("d/ab", bytes(1));

        store.delete("d/a");
        store.delete("d/a");
        store.delete("absent/a");

        assertNull(store.get("d/a", 1));
        assertEquals(List.of("d/ab"), store.list("d/", "", 10));
    }

    @Test
    void shouldReplaceOnlyTheGivenVersion() throws IOException {
        final String first = replace("d/key", null, bytes(1));
        assertNull(store.replace("d/key", null, bytes(2)));

        final String second = replace("d/key", first, bytes(3));

        assertNotEquals(first, second);
        assertNull(store.replace("d/key", first, bytes(4)));
        assertArrayEquals(bytes(3), store.get("d/key", 10).bytes());
        assertEquals(List.of("d/key"), store.list("d/", "", 10));
    }

    @Test
    void shouldNotReplaceADeletedObject() throws IOException {
        final String version = replace("key", null, bytes(1));
        store.delete("key");

        assertNull(store.replace("key", version, bytes(2)));

        assertNull(store.get("key", 10));
        replace("key", null, bytes(0));
    }

    /** It mostly waits on a server, so other tests run beside it in a module that allows that. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void shouldLetOneOfConcurrentWritersWin() throws Exception {
        final List<ObjectStore> clients = new ArrayList<>();
        final ExecutorService threads = Executors.newFixedThreadPool(writers());
        try {
            for (int i = 0; i < writers(); i++) {
                clients.add(newClient());
            }
            for (int round = 0; round < rounds(); round++) {
                final String key = "round-" + round;
                compete(threads, clients, key, compete(threads, clients, key, null));
            }
        } finally {
            threads.shutdownNow();
            for (final ObjectStore client : clients) {
                client.close();
            }
        }
    }

    /** Returns the version that the winner wrote. */
    private String compete(ExecutorService threads, List<ObjectStore> clients, String key, String version)
            throws Exception {
        final CyclicBarrier start = new CyclicBarrier(writers());
        final List<Callable<String>> writers = new ArrayList<>();
        for (final ObjectStore client : clients) {
            final byte[] bytes = (writers.size() + " after " + version).getBytes(UTF_8);
            writers.add(() -> {
                start.await(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                return client.replace(key, version, bytes);
            });
        }
        final List<Future<String>> results = threads.invokeAll(writers);
        final Versioned found = store.get(key, 1000);
        assertNotNull(found, key);
        assertNotEquals(version, found.version(), key);
        final int winner = found.bytes()[0] - '0';
        for (int i = 0; i < writers(); i++) {
            final String result = results.get(i).get();
            if (i != winner) {
                assertNull(result, "several writers won: key=" + key);
            } else if (result != null || !repeatsRequests()) {
                assertEquals(found.version(), result, key);
            }
        }
        return found.version();
    }

    @Test
    void shouldNeverShowAPartOfAWrite() throws Exception {
        final List<byte[]> contents = List.of(bytes(300_000), bytes(300_001));
        put("key", contents.get(0));
        final ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            final Future<?> writer = thread.submit(() -> {
                for (int i = 1; i <= 10; i++) {
                    put("key", contents.get(i % 2));
                }
                return null;
            });
            do {
                final byte[] found = store.get("key", 1 << 20).bytes();
                assertTrue(contents.stream().anyMatch(content -> Arrays.equals(content, found)));
            } while (!writer.isDone());
            writer.get();
        } finally {
            thread.shutdownNow();
        }
    }
}
