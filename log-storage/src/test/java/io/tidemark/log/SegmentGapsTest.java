package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When a gap between the segments of a broker's log counts as a missing file. */
@Tag("windows")
class SegmentGapsTest {
    private static final Path STATE = CompactedLog.DATA.resolve("tidemark.properties");

    private final FileSystem disk = CompactedLog.memory();
    private final CompactedLog table = new CompactedLog();

    private void loseSecondOfFourSegments() throws IOException {
        table.open(disk, CompactedLog.DATA);
        table.store.replicas().life().bind("cluster-a", 1);
        for (int i = 0; i < 4; i++) {
            table.append("key=" + "v".repeat(600));
        }
        table.log.flush();
        table.store.abandon();
        disk.delete(CompactedLog.DATA.resolve("table-0/00000000000000000001.log"));
    }

    @Test
    void shouldReportTheGapInADirectoryThatHadNoLogsAtFirst() throws IOException {
        disk.createDirectories(CompactedLog.DATA.resolve("lost+found"));
        loseSecondOfFourSegments();
        try (table) {
            assertThrows(
                    MissingSegmentException.class,
                    () -> table.open(disk, CompactedLog.DATA).read(0, 10));
        }
    }

    @Test
    void shouldFindTheGapByScrubbing() throws IOException {
        table.config.cleanupPolicy(CleanupPolicy.DELETE);
        loseSecondOfFourSegments();
        table.storeConfig.scrubInterval(Duration.ofSeconds(1));
        try (table) {
            table.open(disk, CompactedLog.DATA);
            table.store.onCorruption((log, corruption) -> true);
            for (int i = 0; i < 100 && !table.log.isFailed(); i++) {
                table.time.pass(Duration.ofMillis(100));
                table.store.maintain();
            }
            assertTrue(table.log.isFailed());
        }
    }

    @Test
    void shouldNotHideTheGapByMergingSegments() throws IOException {
        loseSecondOfFourSegments();
        table.config.segmentBytes(8192);
        try (table) {
            assertEquals(0, table.open(disk, CompactedLog.DATA).compact());
            assertThrows(MissingSegmentException.class, () -> table.log.read(0, 10));
            assertTrue(disk.exists(CompactedLog.DATA.resolve("table-0/00000000000000000002.log")));
        }
    }

    @Test
    void shouldAcceptTheGapAfterARunOfAnEarlierRelease() throws IOException {
        loseSecondOfFourSegments();
        SmallFile.replaceSealed(disk, STATE, SmallFile.readSealed(disk, STATE).replace("recordsImports=true\n", ""));
        try (table) {
            assertEquals(3, table.open(disk, CompactedLog.DATA).read(0, 10).size());
        }
    }

    @Test
    void shouldAcceptTheGapInADirectoryThatReturnsFromKafka() throws IOException {
        loseSecondOfFourSegments();
        disk.delete(STATE);
        try (table) {
            assertEquals(3, table.open(disk, CompactedLog.DATA).read(0, 10).size());
        }
    }
}
