package io.tidemark.log;

import static io.tidemark.log.Archives.WAIT;
import static io.tidemark.log.Archives.append;
import static io.tidemark.log.Archives.await;
import static io.tidemark.log.Archives.dataKeys;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.testing.MemoryDisk;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A job opens a log, appends and closes it, and its link cannot carry a large object in the time of the close. */
class ArchiveSlowLinkTest {
    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final MemoryObjectStore store = new MemoryObjectStore();
    private final AtomicInteger stalls = new AtomicInteger();

    /** Returns a store in a common bucket, where uploads above 10 KB stall while it has a number of objects. */
    private ObjectStore slow(MemoryObjectStore target, long carriedBytes, int objects) {
        return (ObjectStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("location")) {
                        return target.location().replace("memory://", "test://bucket/");
                    }
                    if (method.getName().equals("put")
                            && (long) arguments[1] > 10_000
                            && dataKeys(target).size() == objects) {
                        final ObjectStore.Content content = (ObjectStore.Content) arguments[2];
                        arguments[2] = (ObjectStore.Content) () -> stalling(content.open(), carriedBytes);
                    }
                    try {
                        return method.invoke(target, arguments);
                    } catch (final InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private InputStream stalling(InputStream content, long carriedBytes) {
        return new FilterInputStream(content) {
            @Override
            public int read(byte[] into, int at, int length) throws IOException {
                in.readNBytes(into, at, (int) Math.min(length, carriedBytes));
                stalls.incrementAndGet();
                try {
                    new CountDownLatch(1).await();
                } catch (final InterruptedException e) {
                    // The log has given the request up.
                }
                throw new InterruptedIOException();
            }
        };
    }

    private static LogConfig config(ObjectStore remote) {
        return Unflushed.builder().remote(remote).build();
    }

    private static void assertArchived(MemoryObjectStore target, long endOffset) {
        try (RemoteLog remote = RemoteLog.open(target)) {
            assertEquals(endOffset, remote.describe().endOffset());
            assertTrue(remote.verify().isIntact());
        }
    }

    @Test
    void shouldUploadOneObjectForEachRunOverAFastLink() {
        for (int run = 1; run <= 2; run++) {
            try (Log log = Log.openShared(directory, config(store))) {
                append(log, 200);
            }
            assertEquals(run, dataKeys(store).size());
        }
    }

    /** The logs that wait for a thread do not try a large object. */
    @Test
    @Tag("slow")
    void shouldAdvanceEveryLogOfAStoreWithSmallerObjects() {
        final List<MemoryObjectStore> targets =
                Stream.generate(MemoryObjectStore::new).limit(14).toList();
        try (LogStore logs = LogStore.open(directory, Archives.EAGER)) {
            for (final MemoryObjectStore target : targets) {
                append(logs.openShared("log" + targets.indexOf(target), config(slow(target, 1_000, 0))), 100);
            }
        }
        targets.forEach(target -> assertArchived(target, 500));
        assertTrue(stalls.get() <= 12, stalls::toString);
        assertTrue(targets.stream().allMatch(target -> dataKeys(target).size() < 8));
    }

    /** A socket's buffer takes the whole object, so the log cannot see the speed of the link. */
    @Test
    @Tag("long")
    void shouldAdvanceIfTheLinkShowsNoProgress() {
        try (Log log = Log.openShared(directory, config(slow(store, Long.MAX_VALUE, 0)))) {
            append(log, 100);
        }
        assertArchived(store, 500);
    }

    @Test
    @Tag("long")
    void shouldNotWaitForAMerge() throws Exception {
        try (Log log = Log.openShared(directory, config(slow(store, Long.MAX_VALUE, 16)))) {
            for (int i = 0; i < 16; i++) {
                append(log, 1);
                log.upload(WAIT);
            }
            await(() -> stalls.get() == 1);
            append(log, 1);
        }
        assertArchived(store, 85);
    }
}
