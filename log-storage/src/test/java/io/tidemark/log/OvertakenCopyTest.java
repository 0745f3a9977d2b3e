package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Copies of a running log whose tool read a part of the active segment before the writer had reached it. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "runs cp, and needs inodes")
class OvertakenCopyTest {
    private static final String SEGMENT = "log-0/00000000000000000000.log";
    private static final int BATCH_BYTES = 256;
    private static final int RECORDS = 2000;
    private static final LogStoreConfig STORE =
            LogStoreConfig.builder().reserveBytes(0).build();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private Log open(String name) {
        return Log.openShared(root.resolve(name), Unflushed.CONFIG, STORE);
    }

    /** Returns the segment of a copy that has zeros in the place of some records, and from its end on. */
    private byte[] copyWithout(int fromOffset, int nextOffset, int endOffset) throws Exception {
        try (Log log = open("data")) {
            for (int i = 0; i < RECORDS; i++) {
                log.append(new byte[186]);
            }
            log.flush();
            assertEquals(RECORDS * BATCH_BYTES, log.sizeBytes());
            Shell.run(root, "mkdir copy; cp -a data/log-0 data/*.properties copy");
        }
        final Path file = root.resolve("copy").resolve(SEGMENT);
        final byte[] content = Files.readAllBytes(file);
        Arrays.fill(content, fromOffset * BATCH_BYTES, nextOffset * BATCH_BYTES, (byte) 0);
        Arrays.fill(content, endOffset * BATCH_BYTES, content.length, (byte) 0);
        Files.write(file, content);
        return content;
    }

    // An even offset starts at a sector.
    @ParameterizedTest
    @CsvSource({"15, 32, 2000", "16, 32, 1900", "15, 1024, 2000", "16, 1024, 1900"})
    void shouldOpenAndKeepTheBatchesBehindTheHole(int fromOffset, int nextOffset, int endOffset) throws Exception {
        final byte[] copied = copyWithout(fromOffset, nextOffset, endOffset);
        final Path kept = root.resolve("copy").resolve(SEGMENT + ".damaged");
        try (Warnings warnings = new Warnings();
                Log log = open("copy")) {
            assertEquals(fromOffset, log.logEndOffset());
            assertEquals(RECORDS - fromOffset, log.recoveryReport().lostOffsets());
            assertEquals(1, warnings.count("intact batches", kept.toString()));
        }
        final byte[] cut = Arrays.copyOfRange(copied, fromOffset * BATCH_BYTES, endOffset * BATCH_BYTES);
        assertArrayEquals(cut, Files.readAllBytes(kept));
    }

    @Test
    void shouldRejectZeroedSectorsInACopyThatHasItsEnd() throws Exception {
        copyWithout(16, 1024, RECORDS);
        assertThrows(CorruptLogException.class, () -> open("copy"));
        assertEquals(1008, Log.salvage(root.resolve("copy")).lostOffsets());
    }

    @Test
    void shouldKeepTheBatchesIfTheBoundsFileWasCopiedFirst() throws Exception {
        copyWithout(15, 1024, RECORDS);
        LowerBounds.read(new SystemFileSystem(), root.resolve("copy/log-0")).lower(LowerBounds.Bound.FLUSHED_OFFSET, 1);
        open("copy").close();
        assertTrue(Files.size(root.resolve("copy/log-0/tidemark.cut")) >= 1985 * BATCH_BYTES);
    }

    @Test
    void shouldCutNothingUntilTheDiskCanKeepTheBatches() throws Exception {
        final byte[] copied = copyWithout(15, 32, RECORDS);
        final FaultyFileSystem disk = new FaultyFileSystem();
        disk.failAll(
                FaultyFileSystem.Call.WRITE,
                file -> file.toString().contains(".damaged"),
                new NoSpaceException("full"));

        assertThrows(DiskFullException.class, () -> openAndClose("copy", disk));

        assertArrayEquals(copied, Files.readAllBytes(root.resolve("copy").resolve(SEGMENT)));
        assertOpensAndKeeps("copy", copied);
    }

    @Test
    @Tag("long")
    void shouldKeepTheBatchesAfterACrashAtAnyCallOfTheOpen() throws Exception {
        final byte[] copied = copyWithout(15, 32, RECORDS);
        boolean hasCrashed = true;
        for (int call = 1; hasCrashed; call++) {
            final String name = "crash-" + call;
            Shell.run(root, "cp -a copy " + name);
            final FaultyFileSystem disk = new FaultyFileSystem();
            disk.crashAt(call);
            try {
                openAndClose(name, disk);
            } catch (StorageException e) {
                assertTrue(disk.hasCrashed(), e::toString);
            }
            hasCrashed = disk.hasCrashed();
            disk.restartProcess();
            assertOpensAndKeeps(name, copied);
            Shell.run(root, "rm -r " + name);
        }
    }

    private void assertOpensAndKeeps(String name, byte[] copied) throws IOException {
        try (Log log = open(name)) {
            assertEquals(15, log.logEndOffset(), name);
        }
        final byte[] cut = Arrays.copyOfRange(copied, 15 * BATCH_BYTES, RECORDS * BATCH_BYTES);
        // An interrupted open leaves a shorter file beside the complete one.
        try (Stream<Path> files = Files.list(root.resolve(name).resolve("log-0"))) {
            final Path kept = files.filter(file -> file.toString().contains(".damaged"))
                    .max(Comparator.comparingLong(file -> file.toFile().length()))
                    .orElseThrow();
            assertArrayEquals(cut, Files.readAllBytes(kept), name);
        }
    }

    private void openAndClose(String name, FaultyFileSystem disk) {
        final FileSystem real = new SystemFileSystem();
        final FileSystem files = new ForwardingFileSystem(disk) {
            @Override
            public long inode(Path path) {
                return real.inode(path);
            }

            @Override
            public long statusChangedMs(Path path) {
                return real.statusChangedMs(path);
            }
        };
        try (LogStore store =
                LogStore.open(root.resolve(name), STORE, files, System::currentTimeMillis, System::nanoTime)) {
            store.openShared("log", Unflushed.CONFIG).close();
        }
    }

    @ParameterizedTest
    @CsvSource({"0, false, 4", "1, false, 3", "1, true, 7"})
    void shouldCountMissingFirstSegments(int start, boolean lacksEnd, int lost) throws Exception {
        final LogConfig config =
                Unflushed.builder().segmentBytes(1024).batchBytesMax(1024).build();
        try (Log log = Log.openShared(root.resolve("data"), config, STORE)) {
            for (int i = 0; i < 16; i++) {
                log.append(new byte[186]);
            }
            log.flush();
            log.deleteRecordsBefore(start);
            Shell.run(root, "mkdir copy; cp -a data/log-0 data/*.properties copy; rm copy/" + SEGMENT);
            Shell.run(root, lacksEnd ? "rm copy/log-0/*012.log" : "true");
        }
        assertEquals(lost, Log.verify(root.resolve("copy")).lostOffsets());
        try (Warnings warnings = new Warnings();
                Log log = open("copy")) {
            assertEquals(4, log.logStartOffset());
            assertEquals(lost, log.recoveryReport().lostOffsets());
            assertEquals(1, warnings.count("lacks its first segments"));
            assertEquals(lacksEnd ? 1 : 0, warnings.count("lacks records"));
        }
        try (Log log = open("copy")) {
            assertEquals(0, log.recoveryReport().lostOffsets());
        }
    }

    // A reclaim can then take the missing records from the archive.
    @Test
    void shouldCountAMissingEndWithoutWritingASegment() throws Exception {
        copyWithout(0, 0, 1900);
        final SalvageReport report = Log.salvage(root.resolve("copy"));
        assertEquals(100, report.lostOffsets());
        assertEquals(List.of(), report.originals());
        try (Log log = open("copy")) {
            assertEquals(1900, log.logEndOffset());
        }
    }

    // Like rsync, this replaces each file that differs, and leaves the topic id alone.
    @Test
    void shouldOpenACopyThatWasSyncedBackOverItsLog() throws Exception {
        copyWithout(0, 0, 1900);
        Shell.run(root, """
                cd data/log-0
                for file in *; do
                  source=../../copy/log-0/$file
                  if [ ! -e $source ]; then rm $file; elif ! cmp -s $source $file; then cp -a $source x; mv x $file; fi
                done
                """);
        try (Log log = open("data")) {
            assertEquals(1900, log.logEndOffset());
            assertEquals(100, log.recoveryReport().lostOffsets());
        }
        assertTrue(Log.verify(root.resolve("data")).isIntact());
    }
}
