package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A tool leaves its copy in the page cache, so the first open must fsync what then counts as flushed. */
@EnabledOnOs(OS.LINUX)
class CopyDurabilityTest {
    private static final LogConfig CONFIG =
            LogConfig.builder().segmentBytes(16 * 1024).batchBytesMax(8 * 1024).build();

    @TempDir
    Path root;

    private final Set<Path> fsynced = ConcurrentHashMap.newKeySet();

    private final class RecordingDisk extends ForwardingFileSystem {
        RecordingDisk() {
            super(new SystemFileSystem());
        }

        @Override
        public FileHandle open(Path path, OpenMode mode) throws IOException {
            final FileHandle file = super.open(path, mode);
            return (FileHandle) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {FileHandle.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals("force")) {
                            fsynced.add(path);
                        }
                        try {
                            return method.invoke(file, arguments);
                        } catch (final InvocationTargetException e) {
                            throw e.getCause();
                        }
                    });
        }

        @Override
        public void syncDirectory(Path directory) throws IOException {
            fsynced.add(directory);
            super.syncDirectory(directory);
        }
    }

    private LogStore open(Path directory) {
        return LogStore.open(
                directory,
                LogStoreConfig.defaults(),
                new RecordingDisk(),
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE);
    }

    private static Log named(LogStore store) {
        return store.openShared("t", CONFIG);
    }

    private static Log replica(LogStore store) {
        store.replicas().life().bind("cluster", 1);
        return store.openReplica(new TopicPartition("t", 0), new UUID(1, 2), CONFIG, () -> Log.NO_OFFSET);
    }

    private void writeOriginal(Function<LogStore, Log> opener) {
        try (LogStore store = open(root.resolve("original"))) {
            final Log log = opener.apply(store);
            for (int i = 0; i < 10; i++) {
                log.append(new byte[5000]);
            }
        }
    }

    /** Returns the directories of the copy, and its files that nothing can rebuild. */
    private static List<Path> copy(Path from, Path to) throws IOException {
        final List<Path> needed = new ArrayList<>(List.of(to.getParent()));
        try (var tree = Files.walk(from)) {
            for (final Path source : tree.toList()) {
                final Path target = to.resolve(from.relativize(source));
                Files.copy(source, target, StandardCopyOption.COPY_ATTRIBUTES);
                if (target.equals(to) || target.toString().matches(".*(t-0|[.]log|[.]metadata|meta.properties)")) {
                    needed.add(target);
                }
            }
        }
        assertTrue(needed.size() > 6, needed::toString);
        return needed;
    }

    private void assertFsyncedByTheFirstOpen(Path directory, List<Path> needed, Function<LogStore, Log> opener) {
        fsynced.clear();
        try (LogStore store = open(directory)) {
            assertEquals(10, opener.apply(store).flushedOffset());
            assertEquals(
                    List.of(),
                    needed.stream().filter(path -> !fsynced.contains(path)).toList());
        }
        fsynced.clear();
        try (LogStore store = open(directory)) {
            assertEquals(10, opener.apply(store).flushedOffset());
            assertTrue(fsynced.stream().noneMatch(path -> path.toString().endsWith(".log")), fsynced::toString);
        }
    }

    @Test
    void shouldFsyncACopiedDataDirectory() throws IOException {
        writeOriginal(CopyDurabilityTest::named);
        final Path copy = root.resolve("copy");
        assertFsyncedByTheFirstOpen(copy, copy(root.resolve("original"), copy), CopyDurabilityTest::named);
    }

    @Test
    void shouldFsyncALogThatWasCopiedAlone() throws IOException {
        writeOriginal(CopyDurabilityTest::named);
        final Path other = root.resolve("other");
        try (LogStore store = open(other)) {
            store.openShared("u", CONFIG).append(new byte[1]);
        }
        final List<Path> needed = copy(root.resolve("original/t-0"), other.resolve("t-0"));
        assertFsyncedByTheFirstOpen(other, needed, CopyDurabilityTest::named);
    }

    @Test
    void shouldFsyncTheCopyOfABrokersDirectory() throws IOException {
        writeOriginal(CopyDurabilityTest::replica);
        Files.createDirectory(root.resolve("original/coordination"));
        Files.writeString(root.resolve("original/coordination/journal.log"), "entries");
        final Path copy = root.resolve("copy");
        assertFsyncedByTheFirstOpen(copy, copy(root.resolve("original"), copy), CopyDurabilityTest::replica);
    }
}
