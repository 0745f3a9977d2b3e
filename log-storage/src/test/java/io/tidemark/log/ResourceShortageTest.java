package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.Sampled;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log stays usable through a lack of descriptors, and of space on a copy-on-write file system. */
@Tag("windows")
@Tag("slow")
class ResourceShortageTest {
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(256 << 10).batchBytesMax(200_000).build();

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private long nowMs = 1;

    private Log open(Path path, FileSystem files) {
        return StandaloneLogs.open(
                LogStore.open(path, LogStoreConfig.defaults(), files, () -> nowMs, () -> nowMs * 1_000_000),
                CONFIG,
                false);
    }

    private static byte[] value(long offset) {
        final byte[] value = new byte[offset % 2 == 0 ? 150_000 : 10];
        new SplittableRandom(offset).nextBytes(value);
        return value;
    }

    private static void appendUpTo(Log log, long end) {
        while (log.logEndOffset() < end) {
            log.append(value(log.logEndOffset()));
        }
    }

    private static void verify(Log log, long start, long end) {
        assertFalse(log.isFailed());
        assertEquals(start, log.logStartOffset());
        assertEquals(end, log.logEndOffset());
        for (long offset = start; offset < end; offset++) {
            assertArrayEquals(value(offset), log.read(offset, 1).get(0).value());
        }
    }

    private void work(Log log) {
        appendUpTo(log, 6);
        nowMs += 60_000;
        log.maintain();
        log.flush();
        log.deleteRecordsBefore(4);
        nowMs += 60_000;
        log.maintain();
    }

    /** Fails the first call of a kind, then the second, and so on, each time in a new log. */
    private void failEach(Call call, IOException failure, boolean isCopyOnWrite) throws IOException {
        boolean wasReached = true;
        for (int n = 1; wasReached; n++) {
            final FaultyFileSystem files = new FaultyFileSystem();
            final Path path = directory.resolve(call + "-" + n);
            try (Log log = open(path, isCopyOnWrite ? copyOnWrite(files) : files)) {
                files.failNth(call, n, failure);
                try {
                    work(log);
                } catch (final DiskFullException e) {
                    assertFalse(log.isFailed(), path.toString());
                }
                wasReached = !files.isFaultPending();
                assertTrue(wasReached || n > 1);
                files.heal();
                work(log);
                verify(log, 4, 6);
                try (Stream<Path> all = Files.walk(path)) {
                    assertEquals(
                            1,
                            all.filter(file -> file.getFileName().toString().matches("[0-9]+[.]log.*"))
                                    .count(),
                            path.toString());
                }
            }
            try (Log log = open(path, files)) {
                verify(log, 4, 6);
            }
        }
    }

    private static FileSystem copyOnWrite(FileSystem files) {
        return new ForwardingFileSystem(files) {
            @Override
            public boolean isCopyOnWrite(Path directory) {
                return true;
            }
        };
    }

    @Test
    void shouldResumeWhicheverCallLacksADescriptor() throws IOException {
        for (final Call call :
                new FaultyFileSystem().isWindows() ? List.of(Call.OPEN) : List.of(Call.OPEN, Call.SYNC_DIRECTORY)) {
            failEach(call, new NoDescriptorException("injected", new IOException()), false);
        }
    }

    @Test
    void shouldChangeNothingWhicheverStepOfATruncationLacksSpace() throws IOException {
        // Inside a segment, at the start of one, and at the start of the log.
        for (final long end : new long[] {3, 2, 0}) {
            for (final String file : List.of(".log.tmp", ".truncated", "recovery-points")) {
                if (end == 3 || !file.equals(".truncated")) {
                    truncateWithoutSpace(end, file);
                }
            }
        }
    }

    private void truncateWithoutSpace(long end, String file) throws IOException {
        final FaultyFileSystem files = new FaultyFileSystem();
        final Path path = directory.resolve(end + "-" + file.length());
        try (Log log = open(path, files)) {
            appendUpTo(log, 6);
        }
        try (Log log = open(path, files)) {
            files.failAll(Call.OPEN, each -> each.toString().contains(file), new NoSpaceException("injected"));
            assertThrows(DiskFullException.class, () -> log.truncateTo(end), file);
            verify(log, 0, 6);
            try (Stream<Path> all = Files.walk(path)) {
                assertFalse(all.anyMatch(each -> each.toString().endsWith(".tmp")));
            }
            files.heal();
            appendUpTo(log, 7);
            assertEquals(end, log.truncateTo(end));
            appendUpTo(log, 4);
        }
        try (Log log = open(path, files)) {
            verify(log, 0, 4);
        }
    }

    @Test
    void shouldResumeWhicheverOverwriteLacksSpace() throws IOException {
        failEach(Call.WRITE, new NoSpaceException("injected"), true);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldResumeAfterTheHostUsedAllDescriptors() throws IOException, InterruptedException {
        final List<String> limited = List.of("bash", "-c", "ulimit -n 256; exec \"$0\" \"$@\"");
        try (ForkedJvm jvm = ForkedJvm.start(
                limited,
                directory,
                Host.class,
                List.of(directory.resolve("data").toString()))) {
            assertTrue(jvm.awaitSuccess().endsWith("done\n"), jvm::output);
        }
    }

    /** 1,200 new logs have more active segments than the limit, and one log has as many rolled ones. */
    @ParameterizedTest
    @ValueSource(ints = {1200, 1})
    @EnabledOnOs(OS.LINUX)
    @Sampled
    void shouldResumeAfterUnflushedSegmentsUsedAllDescriptors(int logs) throws IOException, InterruptedException {
        final List<String> limited = List.of("bash", "-c", "ulimit -n 1024; exec \"$0\" \"$@\"");
        final List<String> arguments = List.of(directory.resolve("data").toString(), Integer.toString(logs));
        try (ForkedJvm jvm = ForkedJvm.start(limited, directory, Burst.class, arguments)) {
            assertTrue(jvm.awaitSuccess().endsWith("done\n"), jvm::output);
        }
    }

    /** Fills 1,200 segments, and runs maintenance only when a call has failed, as if the disk were busy. */
    static final class Burst {
        private static final int SEGMENTS = 1200;
        private static final int CYCLES_MAX = 10;

        private long nowMs = 1;
        private int cycles;

        private Burst() {}

        public static void main(String[] args) throws Exception {
            Host.loadClasses();
            new Burst().run(Path.of(args[0]), Integer.parseInt(args[1]));
            System.out.println("done");
        }

        private void run(Path path, int count) {
            final LogConfig config =
                    Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).build();
            try (LogStore store = LogStore.open(
                    path, LogStoreConfig.defaults(), new SystemFileSystem(), () -> nowMs, () -> nowMs * 1_000_000)) {
                final List<Log> logs = IntStream.range(0, count)
                        .mapToObj(i -> store.openLog(new TopicPartition("orders", i), new UUID(4, 2), config))
                        .toList();
                // Opening a jar needs a descriptor too.
                assertEquals(count, logs.size());
                for (int i = 0; i < SEGMENTS; i++) {
                    final Log log = logs.get(i % count);
                    maintainUntilDone(store, () -> log.append(new byte[600]));
                }
                assertTrue(cycles > 0, "the descriptors never ran out");
                for (final Log log : logs) {
                    maintainUntilDone(store, log::flush);
                    assertEquals(SEGMENTS / count, log.flushedOffset());
                }
                store.maintain();
                for (final Log log : logs) {
                    assertEquals(SEGMENTS / count, log.read(0, SEGMENTS).size());
                }
            }
        }

        private void maintainUntilDone(LogStore store, Runnable call) {
            while (true) {
                try {
                    call.run();
                    return;
                } catch (final DiskFullException e) {
                    if (++cycles > CYCLES_MAX) {
                        throw e;
                    }
                    nowMs += 1000;
                    store.maintain();
                }
            }
        }
    }

    /** An application that leaks descriptors for a while. */
    static final class Host {
        private Host() {}

        public static void main(String[] args) throws Exception {
            loadClasses();
            assertEquals(32, LogStoreConfig.defaults().writersMax());
            try (Log log = Log.openSingleWriter(Path.of(args[0]), CONFIG)) {
                appendUpTo(log, 4);
                final List<FileInputStream> leaked = new ArrayList<>();
                final DiskFullException rejected = assertThrows(DiskFullException.class, () -> {
                    // Other threads may release descriptors that they held during a round.
                    for (int end = 5; end < 40; end++) {
                        leakAll(leaked);
                        appendUpTo(log, end);
                    }
                });
                log.replica().retryAllocation();
                for (final FileInputStream file : leaked) {
                    file.close();
                }
                assertTrue(rejected.toString().contains("out of file descriptors"), rejected.toString());
                assertTrue(log.replica().retryAllocation());
                appendUpTo(log, 40);
                log.flush();
                verify(log, 0, 40);
            }
            System.out.println("done");
        }

        private static void leakAll(List<FileInputStream> leaked) {
            assertThrows(IOException.class, () -> {
                while (true) {
                    leaked.add(new FileInputStream("/dev/null"));
                }
            });
        }

        /** Loading a class from a directory, unlike from a jar, needs a descriptor. */
        private static void loadClasses() throws Exception {
            final Path root = Path.of(Log.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            try (Stream<Path> files = Files.walk(root)) {
                for (final Path file : files.toList()) {
                    final String name = root.relativize(file).toString();
                    if (name.endsWith(".class") && !name.contains("-info")) {
                        Class.forName(name.replace(".class", "").replace('/', '.'), false, Log.class.getClassLoader());
                    }
                }
            }
        }
    }
}
