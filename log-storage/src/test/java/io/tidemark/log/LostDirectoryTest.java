package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.replica.BrokerLife;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Swapped or unreadable directories and logs are never silently replaced. */
@Tag("windows")
class LostDirectoryTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition USERS = new TopicPartition("users", 0);
    private static final UUID TOPIC = new UUID(1, 2);
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(1024).build();

    @TempDir(factory = MemoryDisk.class)
    Path disk;

    private static LogStore open(Path directory, FaultyFileSystem fileSystem) {
        return LogStore.open(
                directory, LogStoreConfig.defaults(), fileSystem, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE);
    }

    // ST-37, D-13: an empty replacement directory has a new id and no incarnation, and is not intact. An older copy has
    // only an earlier incarnation.
    @Test
    void shouldDistinguishAnExchangedDirectoryFromTheOneBefore() throws IOException {
        final Path data = disk.resolve("data");
        final Path backup = disk.resolve("backup");
        final UUID id;
        try (LogStore store = open(data, new FaultyFileSystem())) {
            id = store.replicas().life().identity().directoryId();
            store.replicas().life().bind("cluster-a", 2);
            assertEquals(5, store.replicas().life().beginIncarnation(5));
            TestBatches.append(store.openLog(ORDERS, TOPIC, SMALL), 1, "a");
        }
        Directories.copy(data, backup);
        try (LogStore store = open(data, new FaultyFileSystem())) {
            assertEquals(5, store.replicas().life().beginIncarnation(6));
            TestBatches.append(store.openLog(ORDERS, TOPIC, SMALL), 1, "b");
        }
        Directories.deleteAll(data);
        try (LogStore store = open(data, new FaultyFileSystem())) {
            assertNotEquals(id, store.replicas().life().identity().directoryId());
            assertEquals(BrokerLife.NO_INCARNATION, store.replicas().life().previousIncarnation());
            assertFalse(store.wasCleanlyStopped());
            assertEquals(List.of(), store.existing());
            store.replicas().life().bind("cluster-a", 2);
            assertEquals(7, store.replicas().life().beginIncarnation(7));
        }
        try (LogStore store = open(backup, new FaultyFileSystem())) {
            assertEquals(id, store.replicas().life().identity().directoryId());
            assertEquals(
                    5,
                    store.replicas().life().previousIncarnation(),
                    "the directory's last incarnation, not the broker's last");
        }
    }

    // ST-38: an unreadable directory is rejected by name and nothing is created in it; once readable again, it is
    // intact.
    @Test
    void shouldRejectADirectoryThatCannotBeRead() {
        final Path data = disk.resolve("data");
        final UUID id;
        try (LogStore store = open(data, new FaultyFileSystem())) {
            id = store.replicas().life().identity().directoryId();
            TestBatches.append(store.openLog(ORDERS, TOPIC, SMALL), 1, "a");
        }
        final String before = Directories.describe(data);
        for (final FaultyFileSystem.Call call :
                List.of(FaultyFileSystem.Call.OPEN, FaultyFileSystem.Call.LIST, FaultyFileSystem.Call.READ)) {
            final FaultyFileSystem failing = new FaultyFileSystem();
            failing.failAll(call, path -> path.startsWith(data), new IOException("Input/output error"));
            final StorageException error =
                    assertThrows(StorageException.class, () -> open(data, failing), () -> "" + call);
            assertTrue(String.valueOf(error).contains(data.toString()), () -> "" + error);
            assertEquals(before, Directories.describe(data), () -> "" + call);
        }
        try (LogStore store = open(data, new FaultyFileSystem())) {
            assertEquals(id, store.replicas().life().identity().directoryId());
            assertEquals(List.of("0@1=a"), TestBatches.records(store.openLog(ORDERS, TOPIC, SMALL), 0));
        }
    }

    // D-04, D-08: a log that lost files after a clean shutdown is rejected, by the next process too, until the files
    // are restored or the loss is explicitly accepted. Otherwise the missing last segment would go unnoticed.
    @Test
    void shouldRejectAReplicaThatIsSmallerThanWhenItWasClosed() throws IOException {
        final Path whole = disk.resolve("whole");
        final List<String> lines;
        try (LogStore store = open(whole, new FaultyFileSystem())) {
            final Log log = store.openReplica(ORDERS, TOPIC, SMALL, () -> 0);
            for (int i = 0; i < 30; i++) {
                TestBatches.append(log, i / 10, "value-" + i + "x".repeat(400));
            }
            lines = TestBatches.records(log, 0);
            TestBatches.append(store.openLog(USERS, TOPIC, SMALL), 1, "u");
        }
        final List<Path> segments;
        try (Stream<Path> files = Files.list(whole.resolve(ORDERS.toString()))) {
            segments = files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }
        assertTrue(segments.size() > 2, () -> "" + segments);
        for (int i = 0; i < segments.size(); i++) {
            for (final long left : new long[] {-1, 0, 100}) {
                final Path data = disk.resolve("segment-" + i + "-left-" + left);
                Directories.copy(whole, data);
                final Path lost = data.resolve(whole.relativize(segments.get(i)));
                if (left < 0) {
                    Files.delete(lost);
                } else {
                    Files.write(lost, Arrays.copyOf(Files.readAllBytes(lost), (int) left));
                }
                final Path mark = lost.resolveSibling("tidemark.missing");
                for (int start = 0; start < 3; start++) {
                    final LogStore store = open(data, new FaultyFileSystem());
                    final CorruptLogException error = assertThrows(
                            CorruptLogException.class, () -> store.openReplica(ORDERS, TOPIC, SMALL, () -> 0));
                    assertTrue(String.valueOf(error.getMessage()).contains("delete " + mark), error.getMessage());
                    assertEquals(List.of("0@1=u"), TestBatches.records(store.openLog(USERS, TOPIC, SMALL), 0));
                    if (start == 1) {
                        store.close();
                    } else {
                        store.abandon();
                    }
                }
                if (i % 2 == 0) {
                    Files.copy(segments.get(i), lost, StandardCopyOption.REPLACE_EXISTING);
                } else {
                    Files.delete(mark);
                }
                try (LogStore store = open(data, new FaultyFileSystem())) {
                    if (i % 2 == 0) {
                        assertEquals(lines, TestBatches.records(store.openReplica(ORDERS, TOPIC, SMALL, () -> 0), 0));
                        assertFalse(Files.exists(mark));
                    } else if (left < 0) {
                        assertTrue(
                                store.openReplica(ORDERS, TOPIC, SMALL, () -> 0).logEndOffset() > 0);
                    }
                }
                Directories.deleteAll(data);
            }
        }
    }

    // The same, when the next process ends before it comes to that log; and a look at all logs finds it.
    @Test
    void shouldRejectAShrunkenLogAlsoAfterAStartThatDidNotOpenIt() throws IOException {
        final Path data = disk.resolve("data");
        try (LogStore store = open(data, new FaultyFileSystem())) {
            TestBatches.append(store.openLog(ORDERS, TOPIC, SMALL), 1, "lost");
            TestBatches.append(store.openLog(USERS, TOPIC, SMALL), 1, "u");
        }
        final Path lost = data.resolve(ORDERS.toString()).resolve("00000000000000000000.log");
        final byte[] content = Files.readAllBytes(lost);
        Files.delete(lost);
        final Path copy = disk.resolve("copy");
        Directories.copy(data, copy);
        try (LogStore store = open(copy, new FaultyFileSystem())) {
            assertEquals(1, store.recoverAll(SMALL, Runnable::run, new Failures()));
        }
        final LogStore killed = open(data, new FaultyFileSystem());
        killed.openLog(USERS, TOPIC, SMALL);
        killed.abandon();

        try (LogStore store = open(data, new FaultyFileSystem())) {
            assertThrows(CorruptLogException.class, () -> store.openLog(ORDERS, TOPIC, SMALL));
            Files.write(lost, content);
            assertEquals(List.of("0@1=lost"), TestBatches.records(store.openLog(ORDERS, TOPIC, SMALL), 0));
        }
    }

    private static final class Failures implements RecoveryListener {
        @Override
        public void recovered(TopicPartition partition, RecoveryReport report, long logEndOffset, int done, int total) {
            throw new AssertionError("nothing to recover: log=" + partition);
        }

        @Override
        public void failed(TopicPartition partition, StorageException failure, int done, int total) {
            assertEquals(ORDERS, partition);
        }
    }

    // ST-38: a log with an unreadable directory is neither recreated nor quarantined. Other logs keep working, and it
    // returns when the disk does.
    @Test
    void shouldNotMakeALogAgainThatCannotBeRead() throws IOException {
        final Path data = disk.resolve("data");
        try (LogStore store = open(data, new FaultyFileSystem())) {
            TestBatches.append(store.openLog(ORDERS, TOPIC, SMALL), 1, "a");
            TestBatches.append(store.openLog(USERS, TOPIC, SMALL), 1, "u");
        }
        final Path orders = data.resolve(ORDERS.toString());
        final String before = Directories.describe(orders);
        final FaultyFileSystem failing = new FaultyFileSystem();
        for (final FaultyFileSystem.Call call :
                List.of(FaultyFileSystem.Call.OPEN, FaultyFileSystem.Call.LIST, FaultyFileSystem.Call.READ)) {
            try (LogStore store = open(data, failing)) {
                failing.failAll(call, path -> path.startsWith(orders), new IOException("Input/output error"));
                final StorageException error = assertThrows(
                        StorageException.class, () -> store.openLog(ORDERS, TOPIC, SMALL), () -> "" + call);
                assertTrue(String.valueOf(error).contains("log=" + ORDERS), () -> "" + error);
                assertEquals(List.of(ORDERS, USERS), store.existing());
                assertEquals(List.of("0@1=u"), TestBatches.records(store.openLog(USERS, TOPIC, SMALL), 0));
                failing.heal();
                assertEquals(before, Directories.describe(orders), () -> "" + call);
                try (Stream<Path> files = Files.list(data)) {
                    assertEquals(
                            List.of(),
                            files.filter(file -> file.toString().endsWith("-stray"))
                                    .toList());
                }
            }
        }
        try (LogStore store = open(data, failing)) {
            assertEquals(List.of("0@1=a"), TestBatches.records(store.openLog(ORDERS, TOPIC, SMALL), 0));
        }
    }
}
