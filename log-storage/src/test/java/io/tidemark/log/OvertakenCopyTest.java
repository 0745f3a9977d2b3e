package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.watchdog.MemoryDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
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
        return Log.openShared(root.resolve(name), LogConfig.defaults(), STORE);
    }

    /** Returns the segment of a copy that has zeros in the place of some records. */
    private byte[] copyWithout(int fromOffset, int nextOffset) throws Exception {
        try (Log log = open("data")) {
            for (int i = 0; i < RECORDS; i++) {
                log.append(new byte[186]);
            }
            log.flush();
            assertEquals(RECORDS * BATCH_BYTES, log.sizeBytes());
            Shell.run(root, "mkdir copy; cp -a data/log-0 copy");
        }
        final Path file = root.resolve("copy").resolve(SEGMENT);
        final byte[] content = Files.readAllBytes(file);
        Arrays.fill(content, fromOffset * BATCH_BYTES, nextOffset * BATCH_BYTES, (byte) 0);
        Files.write(file, content);
        return content;
    }

    // An even offset starts at a sector.
    @ParameterizedTest
    @CsvSource({"15, 32", "16, 32", "15, 1024", "16, 1024"})
    void shouldOpenAndKeepTheBatchesBehindTheHole(int fromOffset, int nextOffset) throws Exception {
        final byte[] copied = copyWithout(fromOffset, nextOffset);
        final Path kept = root.resolve("copy").resolve(SEGMENT + ".damaged");
        try (Warnings warnings = new Warnings();
                Log log = open("copy")) {
            assertEquals(fromOffset, log.logEndOffset());
            assertEquals(RECORDS - fromOffset, log.recoveryReport().lostOffsets());
            assertEquals(1, warnings.count("intact batches", kept.toString()));
        }
        final byte[] cut = Arrays.copyOfRange(copied, fromOffset * BATCH_BYTES, RECORDS * BATCH_BYTES);
        assertArrayEquals(cut, Arrays.copyOf(Files.readAllBytes(kept), cut.length));
    }

    // Like rsync, this replaces each file that differs, and leaves the topic id alone.
    @Test
    void shouldOpenACopyThatWasSyncedBackOverItsLog() throws Exception {
        copyWithout(1900, RECORDS);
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
