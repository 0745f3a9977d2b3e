package io.tidemark.tools.verify;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The comparison must see every difference below the high watermark, and none above. */
class ReplicaComparisonTest {
    @TempDir
    Path root = Path.of("");

    @Test
    void shouldFindReplicasEqualThatRolledElsewhere() throws IOException {
        TestSegment.at(0).batch(0, "a").batch(0, "b", "c").write(root.resolve("1"), 0);
        TestSegment.at(0).batch(0, "a").write(root.resolve("2"), 0);
        TestSegment.at(1).batch(0, "b", "c").write(root.resolve("2"), 1);

        ReplicaComparison.Result result = compare(3);

        assertNull(result.difference());
        assertEquals(2, result.batches());
        assertEquals(3, result.records());
    }

    @Test
    void shouldNotLookAboveTheHighWatermark() throws IOException {
        TestSegment.at(0).batch(0, "a").batch(0, "only here").write(root.resolve("1"), 0);
        TestSegment.at(0).batch(0, "a").batch(1, "other").batch(1, "more").write(root.resolve("2"), 0);

        assertNull(compare(1).difference());
    }

    @Test
    void shouldSeeADifferentValue() throws IOException {
        TestSegment.at(0).batch(0, "a").batch(0, "b").write(root.resolve("1"), 0);
        TestSegment.at(0).batch(0, "a").batch(0, "x").write(root.resolve("2"), 0);

        assertDifference(compare(2), "batches differ: file=");
    }

    // The checksum does not cover the epoch, so only a comparison detects this.
    @Test
    void shouldSeeADifferentEpoch() throws IOException {
        TestSegment.at(0).batch(0, "a").write(root.resolve("1"), 0);
        TestSegment.at(0).batch(1, "a").write(root.resolve("2"), 0);

        assertDifference(compare(1), "batches differ: file=");
    }

    @Test
    void shouldSeeOtherBatchBoundaries() throws IOException {
        TestSegment.at(0).batch(0, "a", "b").write(root.resolve("1"), 0);
        TestSegment.at(0).batch(0, "a").batch(0, "b").write(root.resolve("2"), 0);

        assertDifference(compare(2), "batches differ: file=");
    }

    @Test
    void shouldSeeAReplicaThatEndsEarly() throws IOException {
        TestSegment.at(0).batch(0, "a").batch(0, "b").write(root.resolve("1"), 0);
        TestSegment.at(0).batch(0, "a").write(root.resolve("2"), 0);
        assertDifference(compare(2), "a replica ends below the high watermark: directory=");

        Files.delete(root.resolve("2").resolve("00000000000000000000.log"));
        assertDifference(compare(2), "a replica ends below the high watermark: directory=");
    }

    @Test
    void shouldReportCorruption() throws IOException {
        TestSegment.at(0).batch(0, "a").write(root.resolve("1"), 0);
        byte[] bad = TestSegment.at(0).batch(0, "a").toBytes();
        bad[bad.length - 1] ^= 1;
        Files.createDirectories(root.resolve("2"));
        Files.write(root.resolve("2").resolve("00000000000000000000.log"), bad);

        assertDifference(compare(1), "batch checksum mismatch: baseOffset=0");
    }

    private ReplicaComparison.Result compare(long toOffset) throws IOException {
        return ReplicaComparison.compare(List.of(root.resolve("1"), root.resolve("2")), toOffset);
    }

    private static void assertDifference(ReplicaComparison.Result result, String prefix) {
        assertNotNull(result.difference());
        assertTrue(String.valueOf(result.difference()).startsWith(prefix), String.valueOf(result.difference()));
    }
}
