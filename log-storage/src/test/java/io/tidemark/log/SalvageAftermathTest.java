package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.SampleLog.Batch;
import io.tidemark.log.SampleLog.Stop;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A salvage that loses positions, or that cannot finish, costs no record and no availability. */
@Tag("slow")
class SalvageAftermathTest {
    private static final LogConfig SALVAGING =
            SampleLog.CONFIG.toBuilder().onCorruption(OnCorruption.SALVAGE).build();

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    @ParameterizedTest
    @CsvSource({"missing,true", "missing,false", "older,true", "older,false", "corrupt,true", "corrupt,false"})
    void shouldKeepTheRecordsOfAForgottenReader(String how, boolean isAtOpen) throws IOException {
        final Path file = directory.resolve("tidemark.positions");
        final byte[] older;
        try (Log log = Unflushed.open(directory)) {
            for (int i = 0; i < 20; i++) {
                log.append(new byte[10]);
            }
            log.positions().commit("fast", 10);
            older = Files.readAllBytes(file);
            log.positions().commit("slow", 3);
        }
        switch (how) {
            case "missing" -> Files.delete(file);
            case "older" -> Files.write(file, older);
            default -> Files.writeString(file, Files.readString(file).replace("position.slow", "garbage"));
        }
        if (!isAtOpen) {
            assertTrue(Log.salvage(directory).problems().get(0).contains(LogPositions.FORGOTTEN_READERS));
        }
        for (int run = 0; run < 2; run++) {
            try (Warnings warnings = new Warnings();
                    Log log = Log.openShared(directory, isAtOpen ? SALVAGING : SampleLog.CONFIG)) {
                log.positions().commit("fast", 20);
                assertEquals(0, log.positions().deleteConsumedRecords());
                assertTrue(warnings.count("positions().delete(LogPositions.FORGOTTEN_READERS)") > 0);
            }
        }
        try (Log log = Log.open(directory)) {
            log.positions().commit("slow", 7);
            assertTrue(log.positions().delete(LogPositions.FORGOTTEN_READERS));
            assertEquals(7, log.positions().deleteConsumedRecords());
        }
    }

    @Test
    void shouldKeepTombstonesUntilTheForgottenReadersAreDropped() throws IOException {
        final LogConfig config = SALVAGING.toBuilder()
                .cleanupPolicy(CleanupPolicy.COMPACT)
                .tombstoneRetention(Duration.ZERO)
                .build();
        final byte[] key = "key".getBytes(UTF_8);
        try (Log log = Log.openSingleWriter(directory, config)) {
            log.append(key, new byte[1]);
            log.positions().commit("cache", 1);
            log.append(key, null);
        }
        Files.delete(directory.resolve("tidemark.positions"));
        try (Log log = Log.openSingleWriter(directory, config)) {
            compactTwice(log);
            assertEquals(1, log.read(0, 1).get(0).offset());
            log.positions().delete(LogPositions.FORGOTTEN_READERS);
            compactTwice(log);
            assertEquals(2, log.tombstonesRemovedBelow());
        }
    }

    private static void compactTwice(Log log) {
        for (int i = 0; i < 2; i++) {
            log.append(new byte[1], new byte[1]);
            log.compact();
        }
    }

    @Test
    void shouldNotForgetTheLossOfPositionsInACrash() throws IOException {
        final SampleLog sample = new SampleLog(Stop.CLOSE, false);
        final Map<String, byte[]> files = new TreeMap<>(sample.files);
        files.put("tidemark.positions", new byte[10]);
        for (int step = 1; ; step++) {
            final FaultyFileSystem disk = sample.diskWith(files);
            // This open permits the deletion of the corrupt file.
            SampleLog.open(sample.store(disk), SampleLog.CONFIG).close();
            disk.crashAt(step);
            try {
                SampleLog.salvage(disk, false);
            } catch (final StorageException crash) {
                assertTrue(disk.hasCrashed(), crash.toString());
            }
            if (!disk.hasCrashed()) {
                assertTrue(step > 5);
                return;
            }
            disk.restartProcess();
            try (Log log = SampleLog.open(sample.store(disk), SALVAGING)) {
                assertTrue(
                        log.positions()
                                .committed(LogPositions.FORGOTTEN_READERS)
                                .isPresent(),
                        "step " + step);
            }
        }
    }

    private static Map<String, byte[]> withCorrupt(SampleLog sample, Batch... batches) {
        final Map<String, byte[]> files = new TreeMap<>(sample.files);
        for (final Batch batch : batches) {
            final byte[] bytes = files.get(batch.file()).clone();
            bytes[batch.position() + 70] ^= 1;
            files.put(batch.file(), bytes);
        }
        return files;
    }

    /** After a clean close, an open does not read the records of the last segment. After a repair, it does. */
    @ParameterizedTest
    @CsvSource({"WRITE,1", "WRITE,-1", "RENAME,1", "RENAME,-1"})
    void shouldOpenIfASegmentCannotBeReplaced(Call call, int which) throws IOException {
        final SampleLog sample = new SampleLog(Stop.CLOSE, false);
        final List<Batch> batches = sample.batches();
        final Batch early = batches.get(16);
        final Batch late = batches.get(batches.size() - 2);
        final Map<String, byte[]> files = withCorrupt(sample, early, late);
        files.remove("tidemark.positions");
        final FaultyFileSystem disk = sample.diskWith(files);
        final String stem = (which > 0 ? early : late).file().replace(".log", "");
        disk.failAll(
                call,
                path -> path.toString().contains(stem) && path.toString().matches(".*(log.tmp|salvaged)"),
                new NoSpaceException("No space left on device"));
        try (Warnings warnings = new Warnings();
                Log log = SampleLog.open(sample.store(disk), SALVAGING)) {
            assertEquals(1, warnings.count("has not finished", "close and open the log again"));
            assertEquals(sample.endOffset, log.logEndOffset());
            assertEquals(1, log.read(sample.startOffset, 1).size());
            assertThrows(CorruptLogException.class, () -> log.read(late.baseOffset(), 1));
            log.positions().commit("reader", sample.startOffset);
        }
        assertThrows(DiskFullException.class, () -> SampleLog.salvage(disk, false));
        assertFalse(Directories.describe(disk, SampleLog.DIRECTORY).matches(".*\\.(tmp|salvaged):.*"));
        SampleLog.open(sample.store(disk), SampleLog.CONFIG).close();

        disk.heal();
        try (Log log = SampleLog.open(sample.store(disk), SALVAGING)) {
            assertEquals(
                    late.nextOffset(), log.read(late.baseOffset(), 1).get(0).offset());
        }
        assertEquals(List.of(), SampleLog.salvage(disk, true).problems());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepOnlyTheCorruptBytesIfSpaceIsLow(boolean isLow) throws IOException {
        final SampleLog sample = new SampleLog(Stop.CLOSE, false);
        final Batch batch = sample.batches().get(17);
        final Map<String, byte[]> files = withCorrupt(sample, batch);
        final FaultyFileSystem disk = sample.diskWith(files);
        if (isLow) {
            disk.usableBytes(1 << 20);
        }
        SampleLog.open(sample.store(disk), SALVAGING).close();
        assertEquals(List.of(), SampleLog.salvage(disk, true).problems());
        assertEquals(
                isLow ? batch.size() : files.get(batch.file()).length,
                disk.sizeOf(SampleLog.DIRECTORY.resolve(batch.file() + ".damaged")));
    }

    /** The directory has no lock file, as after a copy that left it out. */
    @ParameterizedTest
    @ValueSource(strings = {"CLOSE", "KILL", "POWER_FAILURE"})
    void shouldVerifyWithoutCreatingAFile(Stop stop) throws IOException {
        final SampleLog sample = new SampleLog(stop, true);
        final FaultyFileSystem disk =
                sample.diskWith(withCorrupt(sample, sample.batches().get(16)));
        final String before = Directories.describe(disk, SampleLog.DIRECTORY);
        assertFalse(SampleLog.salvage(disk, true).isIntact());
        assertEquals(before, Directories.describe(disk, SampleLog.DIRECTORY));
        assertEquals(0, disk.writtenBytes());
    }

    @Test
    void shouldNotVerifyALogThatIsOpen() {
        try (Log log = Log.open(directory)) {
            assertTrue(assertThrows(StorageException.class, () -> Log.verify(directory))
                    .getMessage()
                    .contains("in use"));
            assertEquals(0, log.append(new byte[1]));
        }
    }
}
