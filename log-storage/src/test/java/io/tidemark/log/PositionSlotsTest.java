package io.tidemark.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.StoreFiles;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.store.StoreFeatures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The form of the positions file that is overwritten in place. */
@Tag("windows")
class PositionSlotsTest {
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(4096).build();
    private static final Path DATA = Path.of("/data");
    private static final Path IMAGE = Path.of("/image");
    private static final String FILE = "tidemark.positions";
    /** The first commit adds the name, and 16 more replace the file. */
    private static final int LAST_PLAIN = 17;

    private final FaultyFileSystem disk = new FaultyFileSystem(new MemoryFileSystem(4096));

    @TempDir
    Path root;

    private static LogStore store(FileSystem disk, Path data) {
        return LogStore.open(data, LogStoreConfig.defaults(), disk, () -> 0, () -> 0);
    }

    private static Log open(FileSystem disk, Path data) {
        return StandaloneLogs.open(store(disk, data), SMALL, false);
    }

    private static Log commitUpTo(Log log, int last) {
        for (int i = 0; i < 40; i++) {
            log.append(new byte[100]);
        }
        log.flush();
        for (int offset = 1; offset <= last; offset++) {
            log.positions().commit("a", offset);
        }
        return log;
    }

    private static void crashAfter(FileSystem disk, Path data, int last) {
        final LogStore store = store(disk, data);
        commitUpTo(StandaloneLogs.open(store, SMALL, false), last);
        store.abandon();
    }

    private static boolean isListed(FileSystem disk, Path data) throws IOException {
        return new StoreFiles(disk, data).readState().features().contains(LogFeature.POSITION_SLOTS);
    }

    private static void assertPlain(FileSystem disk, Path data, long offset) throws IOException {
        assertEquals("version=1\nposition.a=" + offset + "\n", SmallFile.readSealed(disk, data.resolve(FILE)));
        assertFalse(isListed(disk, data));
    }

    @Test
    void shouldCommitWithOneFsyncAndLeaveThePlainFormAtTheClose() throws IOException {
        try (Log log = commitUpTo(open(disk, DATA), LAST_PLAIN)) {
            assertPlain(disk, DATA, LAST_PLAIN);
            log.positions().commit("a", 18);
            assertTrue(isListed(disk, DATA));
            assertNull(SmallFile.readSealed(disk, DATA.resolve(FILE)), "what release 0.9 would read");

            final long before = disk.calls(Call.FORCE) + disk.calls(Call.SYNC_DIRECTORY);
            log.positions().commit("a", 19);
            assertEquals(before + 1, disk.calls(Call.FORCE) + disk.calls(Call.SYNC_DIRECTORY));
            assertEquals("version=1\nposition.a=19\n", SmallFile.readSealed(disk, DATA.resolve("log-0/" + FILE)));
        }
        assertPlain(disk, DATA, 19);
    }

    @Test
    void shouldReplaceTheFileToLowerAddOrDeleteAPosition() throws IOException {
        try (Log log = commitUpTo(open(disk, DATA), 20)) {
            final LogPositions positions = log.positions();
            for (final Runnable change : List.<Runnable>of(
                    () -> positions.commit("a", 3),
                    () -> positions.commit("b", 9),
                    () -> positions.delete("b"),
                    () -> log.truncateTo(5))) {
                positions.commit("a", positions.committed("a").orElseThrow() + 1);
                assertTrue(new PositionsFile(disk, DATA).hasSlots());
                change.run();
                assertFalse(new PositionsFile(disk, DATA).hasSlots());
            }
            assertEquals(Map.of("a", 5L), positions.all());
        }
    }

    // The steps begin the slots, overwrite both, lower the position, begin them again, and close the log.
    @Test
    @Tag("slow")
    void shouldFindTheOldOrTheNewPositionAfterAPowerFailureAtEveryStep() throws IOException {
        final long[] offsets = {LAST_PLAIN, 18, 19, 20, 21, 4, 5, 6, 6};
        boolean hasCrashed = true;
        for (int step = 1; hasCrashed; step++) {
            final FaultyFileSystem faulty = new FaultyFileSystem(new MemoryFileSystem(4096));
            final Log log = commitUpTo(open(faulty, DATA), LAST_PLAIN);
            faulty.crashAt(step);
            int done = 0;
            try {
                for (; done < offsets.length - 2; done++) {
                    log.positions().commit("a", offsets[done + 1]);
                }
                log.close();
            } catch (final StorageException e) {
                assertTrue(faulty.hasCrashed());
            }
            hasCrashed = faulty.hasCrashed();
            PowerFailures.writeImage(faulty, DATA, IMAGE, step);
            faulty.restartProcess();
            faulty.reboot("next");
            assertTrue(isListed(faulty, IMAGE) || !new PositionsFile(faulty, IMAGE).hasSlots(), "step=" + step);
            final long position;
            try (Log again = open(faulty, IMAGE)) {
                position = again.positions().committed("a").orElseThrow();
                assertTrue(position == offsets[done] || position == offsets[done + 1], "step=" + step);
            }
            assertPlain(faulty, IMAGE, position);
        }
    }

    @Test
    void shouldReadTheOldOrTheNewPositionWhereverAWriteIsTorn() throws IOException {
        final PositionsFile file = new PositionsFile(new SystemFileSystem(), root);
        file.advance(Map.of("a", 8L));
        for (long offset = 9; offset <= 10; offset++) {
            final String before = Files.readString(file.path(), ISO_8859_1);
            file.advance(Map.of("a", offset));
            final String after = Files.readString(file.path(), ISO_8859_1);
            final int slot = offset == 9 ? 0 : 4096;
            for (int at = slot; at < slot + 60; at++) {
                for (final String torn : List.of(
                        after.substring(0, at) + before.substring(at),
                        before.substring(0, at) + after.substring(at),
                        after.substring(0, at) + "\u00e2".repeat(slot + 4096 - at) + after.substring(slot + 4096))) {
                    Files.writeString(file.path(), torn, ISO_8859_1);
                    assertTrue(Set.of(offset - 1, offset).contains(file.read().get("a")), "at=" + at);
                }
            }
            Files.writeString(file.path(), after, ISO_8859_1);
        }
    }

    @Test
    void shouldEnlargeTheSlotsForPositionsThatOutgrowThem() throws IOException {
        disk.createDirectories(DATA);
        final PositionsFile file = new PositionsFile(disk, DATA);
        final Map<String, Long> positions = new TreeMap<>();
        for (int i = 0; i < 200; i++) {
            positions.put("reader-" + i, 1L);
        }
        for (int digits = 1; digits < 10; digits++) {
            positions.replaceAll((name, offset) -> 10 * offset);
            file.advance(positions);
            assertEquals(positions, file.read());
        }
        assertEquals(4 * 4096, disk.sizeOf(file.path()));
    }

    @Test
    void shouldReportADamagedSlotWhoseCommitHadReturned() throws IOException {
        crashAfter(new SystemFileSystem(), root, 20);
        final Path file = root.resolve(FILE);
        Files.writeString(file, Files.readString(file).replace("a=20", "a=30"));

        try (Log log = Log.open(root)) {
            assertThrows(CorruptLogException.class, () -> log.positions().all());
        }
        Log.salvage(root);
        try (Log log = Log.open(root)) {
            assertEquals(
                    Map.of("a", 19L, LogPositions.FORGOTTEN_READERS, 0L),
                    log.positions().all());
        }
    }

    @Test
    void shouldReplaceTheFileIfTheFsyncOfASlotFails() throws IOException {
        try (Log log = commitUpTo(open(disk, DATA), 20)) {
            disk.failNth(Call.FORCE, path -> path.endsWith(FILE), 1, new IOException("Input/output error"));
            log.positions().commit("a", 21);
            assertEquals(1, disk.failures());
            PowerFailures.writeDurableImage(disk, DATA, IMAGE);
        }
        assertEquals(Map.of("a", 21L), new PositionsFile(disk, IMAGE).read());
    }

    @Test
    void shouldCommitOnAFullDiskWithAndWithoutSlots() throws IOException {
        for (final int before : new int[] {1, 20}) {
            final SmallDisk small = new SmallDisk(16 << 20, 4096, new TestTime());
            // The next open creates the spare files for a log of this size.
            commitUpTo(open(small, DATA), 0).close();
            try (Log log = commitUpTo(open(small, DATA), before)) {
                small.leaveFree(0);
                for (int offset = before + 1; offset <= 40; offset++) {
                    log.positions().commit("a", offset);
                    assertEquals(Map.of("a", (long) offset), new PositionsFile(small, DATA).read());
                }
                assertEquals(before == 20, new PositionsFile(small, DATA).hasSlots());
                small.leaveFree(1 << 20);
            }
            assertPlain(small, DATA, 40);
        }
    }

    @Test
    void shouldBackUpThePlainForm() throws IOException {
        final Path data = root.resolve("data");
        try (Log log = commitUpTo(Unflushed.open(data), 20)) {
            log.backup(root.resolve("own"));
            Log.backup(data, root.resolve("other"));
        }
        assertPlain(new SystemFileSystem(), root.resolve("own"), 20);
        assertPlain(new SystemFileSystem(), root.resolve("other"), 20);
    }

    @Test
    void shouldKeepTheFeatureUntilEveryNamedLogIsPlain() throws IOException {
        final LogStore crashed = store(disk, DATA);
        commitUpTo(crashed.openShared("orders", SMALL), 20);
        crashed.abandon();
        try (LogStore store = store(disk, DATA)) {
            store.openShared("other", SMALL).append(new byte[1]);
        }
        assertTrue(isListed(disk, DATA));

        assertEquals(Set.of(), StoreFeatures.prepareDowngrade(disk, DATA, "0.9"));
        assertFalse(isListed(disk, DATA));
        assertEquals("version=1\nposition.a=20\n", SmallFile.readSealed(disk, DATA.resolve("orders-0/" + FILE)));
    }

    @Test
    @Tag("slow")
    void shouldDowngradeThroughAPowerFailureAtEveryStep() throws IOException {
        boolean hasCrashed = true;
        for (int step = 1; hasCrashed; step++) {
            final FaultyFileSystem faulty = new FaultyFileSystem(new MemoryFileSystem(4096));
            crashAfter(faulty, DATA, 20);
            faulty.crashAt(step);
            try {
                StoreFeatures.prepareDowngrade(faulty, DATA, "0.9");
            } catch (final StorageException e) {
                assertTrue(faulty.hasCrashed());
            }
            hasCrashed = faulty.hasCrashed();
            PowerFailures.writeImage(faulty, DATA, IMAGE, step);
            faulty.restartProcess();
            faulty.reboot("next");
            assertTrue(isListed(faulty, IMAGE) || !new PositionsFile(faulty, IMAGE).hasSlots(), "step=" + step);

            StoreFeatures.prepareDowngrade(faulty, IMAGE, "0.9");
            assertPlain(faulty, IMAGE, 20);
            try (Log log = open(faulty, IMAGE)) {
                assertEquals(Map.of("a", 20L), log.positions().all());
                assertEquals(40, log.logEndOffset());
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldShowAnotherProcessEveryCommitThatHasReturned() throws Exception {
        final Path data = root.resolve("data");
        long returned = 0;
        try (ForkedJvm writer = ForkedJvm.start(root, Committer.class, List.of(data.toString()))) {
            assertEquals("open", writer.readLine());
            try (ReadOnlyLog reader = Log.openReadOnly(data)) {
                for (int backups = 0; backups < 3; backups++) {
                    for (int lines = 0; lines < 200; lines++) {
                        returned = Long.parseLong(Objects.requireNonNull(writer.readLine()));
                        assertTrue(reader.positions().getOrDefault("a", 0L) >= returned);
                    }
                    Log.backup(data, root.resolve("backup"));
                    final PositionsFile copy = new PositionsFile(new SystemFileSystem(), root.resolve("backup"));
                    assertTrue(copy.read().getOrDefault("a", 0L) >= returned);
                }
            }
            writer.kill();
        }
        try (Log log = Log.open(data)) {
            assertTrue(log.positions().committed("a").orElseThrow() >= returned);
        }
    }

    /** Commits until it is killed, and prints each position. */
    static final class Committer {
        private Committer() {}

        public static void main(String[] args) {
            try (Log log = Log.open(Path.of(args[0]))) {
                System.out.println("open");
                while (true) {
                    final long offset = log.append(new byte[1]) + 1;
                    log.positions().commit("a", offset);
                    System.out.println(offset);
                }
            }
        }
    }
}
