package io.tidemark.log;

import static io.tidemark.log.Archives.EAGER;
import static io.tidemark.log.Archives.WAIT;
import static io.tidemark.log.Archives.append;
import static io.tidemark.log.Archives.assertRecords;
import static io.tidemark.log.Archives.spill;
import static io.tidemark.log.Archives.tiered;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.io.fake.MemoryObjectStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Crashes at each change of a file in a reclaim and a detach, and runs the step again. CI takes a sample. */
@Tag("slow")
class ArchiveAdminCrashTest {
    private static final int STRIDE = Boolean.getBoolean("tidemark.long") ? 1 : 9;
    private static final Path SEED = Path.of("/seed");

    private final FileSystem disk = new MemoryFileSystem(16 << 10);
    private final MemoryObjectStore store = new MemoryObjectStore();

    private static LogStore open(FileSystem fileSystem, Path directory) {
        return LogStore.open(directory, EAGER, fileSystem, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE);
    }

    /** Leaves a log with 200 records, whose archive another log has taken over and continued to 300. */
    private void write() throws InterruptedException {
        try (LogStore logs = open(disk, SEED)) {
            spill(logs.openShared("log", tiered(store).build()), 40);
        }
        try (LogStore logs = open(disk, Path.of("/other"));
                RemoteLog remote = RemoteLog.open(store)) {
            remote.restore(logs, "log");
            append(logs.openShared("log", tiered(store).build()), 20);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldLoseNoRecord(boolean detaches) throws Exception {
        write();
        final Map<String, byte[]> before = new TreeMap<>(store.objects());
        final Consumer<LogStore> step = logs -> {
            final ArchiveAdmin admin = ArchiveAdmin.of(logs, "log").remote(store);
            if (detaches) {
                admin.detach();
            } else {
                admin.reclaim();
            }
        };
        boolean hasCrashed = true;
        for (long at = 1; hasCrashed; at += STRIDE) {
            final Path data = Path.of("/data" + at);
            final Path image = Path.of("/image" + at);
            Directories.copy(disk, SEED, data);
            restoreObjects(before);
            final FaultyFileSystem files = new FaultyFileSystem(disk, at);
            hasCrashed = crash(files, data, at, step);
            PowerFailures.writeImage(files, data, image, at);
            final Map<String, byte[]> left = new TreeMap<>(store.objects());
            for (final Path directory : List.of(data, image)) {
                final FaultyFileSystem restarted = new FaultyFileSystem(disk, -at);
                restarted.reboot(directory.equals(data) ? files.bootId() : "next");
                attemptWithoutArchive(restarted, directory, step);
                restoreObjects(left);
                try (LogStore logs = open(restarted, directory)) {
                    if (disk.exists(directory.resolve("log-0/tidemark.remote"))) {
                        step.accept(logs);
                    }
                    check(logs, detaches);
                } catch (final RuntimeException | AssertionError e) {
                    throw new AssertionError("step=" + at + ", directory=" + directory + ": " + e, e);
                }
                Directories.deleteAll(disk, directory);
            }
        }
    }

    /** An attempt that fails cleans up after the one that crashed. */
    private void attemptWithoutArchive(FileSystem files, Path directory, Consumer<LogStore> step) {
        store.objects().clear();
        try (LogStore logs = open(files, directory)) {
            if (disk.exists(directory.resolve("log-0/tidemark.remote"))) {
                step.accept(logs);
            }
        } catch (final RemoteStoreException e) {
            assertTrue(e.getMessage().contains("no manifest"), e::toString);
        }
    }

    private void restoreObjects(Map<String, byte[]> objects) {
        store.objects().clear();
        store.objects().putAll(objects);
    }

    private static boolean crash(FaultyFileSystem files, Path data, long at, Consumer<LogStore> step) {
        files.crashAt(at);
        LogStore logs = null;
        try {
            logs = open(files, data);
            step.accept(logs);
            logs.close();
        } catch (final StorageException e) {
            assertTrue(files.hasCrashed(), e::toString);
        }
        final boolean hasCrashed = files.hasCrashed();
        files.crashAt(0);
        try {
            if (logs != null) {
                logs.abandon();
            }
        } catch (final StorageException e) {
            // A crashed disk also fails to close files.
        }
        files.restartProcess();
        return hasCrashed;
    }

    private void check(LogStore logs, boolean isDetached) throws InterruptedException {
        final Log log = logs.openShared(
                "log", isDetached ? Unflushed.CONFIG : tiered(store).build());
        assertRecords(log, 0, isDetached ? 200 : 300);
        if (isDetached) {
            assertFalse(log.config().remote().isEnabled());
        } else {
            append(log, 1);
            assertEquals(305, log.upload(WAIT));
        }
    }
}
