package io.tidemark.log;

import static io.tidemark.log.Archives.WAIT;
import static io.tidemark.log.Archives.append;
import static io.tidemark.log.Archives.assertRecords;
import static io.tidemark.log.Archives.await;
import static io.tidemark.log.Archives.small;
import static io.tidemark.log.Archives.tiered;
import static io.tidemark.log.Archives.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.log.store.DirectoryLayout;
import io.tidemark.testing.Sampled;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Crashes at each step of uploads, local deletion and a restore. A step is a change of a file, or the moment before or
 * after a request to the store. CI takes a sample of the steps.
 */
@Tag("slow")
class ArchiveCrashTest {
    private static final int STRIDE = Boolean.getBoolean("tidemark.long") ? 1 : 13;
    private static final Path DATA = Path.of("/data");
    private static final TopicPartition NAME = DirectoryLayout.STANDALONE;
    private static final LogStoreConfig CONFIG =
            LogStoreConfig.builder().retentionInterval(Duration.ofMillis(1)).build();

    private FileSystem disk;
    private FaultyFileSystem files;
    private MemoryObjectStore store;

    /** What the script was told before the crash. */
    private long uploaded;

    private long deleted;
    private long position;

    private interface Script {
        void run(LogStore logs, ObjectStore client) throws InterruptedException;
    }

    private interface Check {
        void run(LogStore logs, MemoryObjectStore objects) throws InterruptedException;
    }

    private static LogStore open(FileSystem fileSystem, Path directory) {
        return LogStore.open(directory, CONFIG, fileSystem, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE);
    }

    private void walk(Map<String, byte[]> objects, Script script, Check check) throws Exception {
        boolean hasCrashed = true;
        for (long step = 1; hasCrashed; step += STRIDE) {
            disk = new MemoryFileSystem(16 << 10);
            files = new FaultyFileSystem(disk, step + objects.size() * 10_000L);
            store = new MemoryObjectStore();
            store.objects().putAll(objects);
            uploaded = 0;
            deleted = 0;
            position = 0;
            files.crashAt(step);
            hasCrashed = crash(script);
            PowerFailures.writeDurableImage(files, DATA, Path.of("/durable"));
            PowerFailures.writeImage(files, DATA, Path.of("/random"), step);
            for (final String image : List.of("/data", "/durable", "/random")) {
                final FaultyFileSystem restarted = new FaultyFileSystem(disk, -step);
                restarted.reboot(image.equals("/data") ? files.bootId() : "next");
                final MemoryObjectStore left = new MemoryObjectStore();
                left.objects().putAll(store.objects());
                try (LogStore logs = open(restarted, Path.of(image))) {
                    check.run(logs, left);
                } catch (final RuntimeException | AssertionError e) {
                    throw new AssertionError("step=" + step + ", image=" + image + ": " + e, e);
                }
            }
        }
    }

    private boolean crash(Script script) throws InterruptedException {
        final FaultyFileSystem faulty = files;
        final MemoryObjectStore client = store.newClient();
        client.use((operation, key, request) -> {
            faulty.delete(DATA.resolve("before"));
            request.run();
            faulty.delete(DATA.resolve("after"));
        });
        LogStore logs = null;
        try {
            logs = open(faulty, DATA);
            script.run(logs, at(client));
            logs.close();
        } catch (final StorageException e) {
            assertTrue(faulty.hasCrashed(), e::toString);
        }
        final boolean hasCrashed = faulty.hasCrashed();
        faulty.crashAt(0);
        try {
            Optional.ofNullable(logs).ifPresent(LogStore::abandon);
        } catch (final StorageException e) {
            // A crashed disk also fails to close files.
        }
        faulty.restartProcess();
        return hasCrashed;
    }

    /** Gives every copy of the objects the same location. */
    private static ObjectStore at(MemoryObjectStore objects) {
        return (ObjectStore) Proxy.newProxyInstance(
                ObjectStore.class.getClassLoader(), new Class<?>[] {ObjectStore.class}, (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("location") ? "memory://log" : method.invoke(objects, arguments);
                    } catch (final InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private void upload(Log log) throws InterruptedException {
        uploaded = log.core().archive().upload(WAIT, true);
    }

    @Test
    void shouldLoseNoRecordInACrashDuringUploadsAndLocalDeletion() throws Exception {
        final Script script = (logs, client) -> {
            final Log log = logs.openStandalone(NAME, tiered(client).build(), false);
            for (int i = 0; i < 2; i++) {
                append(log, 16);
                upload(log);
                await(() -> logs.maintain() == 0
                        && (files.hasCrashed() || log.remoteStatus().localStartOffset() > uploaded - 70));
            }
            log.positions().commit("mail", 120);
            deleted = log.deleteRecordsBefore(92);
            upload(log);
            position = 120;
            append(log, 1);
        };
        walk(Map.of(), script, (logs, objects) -> {
            if (uploaded > 0) {
                final MemoryObjectStore lost = new MemoryObjectStore();
                lost.objects().putAll(objects.objects());
                try (LogStore other = open(new MemoryFileSystem(16 << 10), DATA)) {
                    checkWhole(restore(other, at(lost)), position > 0 ? deleted : 0);
                }
            }
            checkWhole(logs.openStandalone(NAME, tiered(at(objects)).build(), false), deleted);
        });
    }

    private static Log restore(LogStore logs, ObjectStore objects) {
        try (RemoteLog remote = RemoteLog.open(objects)) {
            remote.restore(logs, NAME.topic());
        }
        return logs.openStandalone(NAME, small(objects).build(), false);
    }

    private void checkWhole(Log log, long start) throws InterruptedException {
        assertTrue(
                log.logEndOffset() >= uploaded && (log.logStartOffset() == start || log.logStartOffset() == 92),
                log::toString);
        assertTrue(log.positions().committed("mail").orElse(0) >= position);
        append(log, 1);
        assertEquals(log.logEndOffset(), log.upload(WAIT));
        assertRecords(log, log.logStartOffset(), log.logEndOffset());
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "COMPACT"})
    @Sampled
    void shouldNeverOpenAHalfRestoredLogAndRestoreItAgain(CleanupPolicy policy) throws Exception {
        final MemoryObjectStore archive = new MemoryObjectStore();
        try (LogStore logs = open(new MemoryFileSystem(16 << 10), DATA)) {
            final Log log = logs.openShared(
                    "first", small(at(archive)).cleanupPolicy(policy).build());
            for (int i = 0; i < 6; i++) {
                log.append(value(i), value(i));
            }
            log.deleteRecordsBefore(1);
            log.positions().commit("mail", 3);
        }
        walk(archive.objects(), (logs, client) -> restore(logs, client), (logs, objects) -> {
            Log log;
            try {
                log = logs.openStandalone(NAME, small(at(objects)).build(), false);
            } catch (final StorageException e) {
                assertTrue(e.getMessage().matches(".*(run the restore again|use Log.restore).*"), e::toString);
                log = restore(logs, at(objects));
            }
            assertRecords(log, 1, 6);
            assertEquals(policy, log.config().cleanupPolicy());
            assertEquals(Map.of("mail", 3L), log.positions().all());
            assertEquals(6, log.upload(WAIT));
        });
    }
}
