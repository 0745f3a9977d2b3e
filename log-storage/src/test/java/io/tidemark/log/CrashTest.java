package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Crashes scripts of all log and directory operations at every I/O step, then crashes the recovery too. Every possible
 * crash image must recover to a state that meets the guarantees given.
 */
@Tag("windows")
@Tag("slow")
class CrashTest {
    private static final String SEED = "tidemark.crash.seed";

    private static final String WHOLE = "tidemark.long";

    private final long seed = Long.getLong(SEED, 20_261_201L);

    private static void everything(CrashScript script) {
        script.bind();
        script.beginIncarnation(4);
        script.openLog();
        for (int i = 0; i < 34; i++) {
            script.append(i / 30);
        }
        script.flush();
        script.checkpointHighWatermark(12);
        for (int i = 0; i < 30; i++) {
            script.append(2);
            if (i % 3 == 0) {
                script.maintain();
            }
        }
        script.recordControllerEpoch(7);
        script.truncateAfter(58);
        script.append(3);
        script.truncateAfter(40);
        script.beginEpoch(4);
        script.append(4);
        script.appendReplicated(4, 5, 3);
        script.flush();
        script.truncateAfter(41);
        script.maintain();
        script.truncateAfter(10);
        for (int i = 0; i < 30; i++) {
            script.appendReplicated(5, i % 7 == 6 ? 2 : 0, 1 + i % 3);
        }
        script.maintain();
        script.restart();
        script.append(6);
        script.flush();
        script.restartAt(500);
        script.append(6);
        script.maintain();
        script.checkpointHighWatermark(501);
    }

    /** Each kind of call, once. */
    private static void briefly(CrashScript script) {
        script.openLog();
        for (int i = 0; i < 20; i++) {
            script.append(i / 15);
        }
        script.maintain();
        script.flush();
        script.append(2);
        script.truncateAfter(18);
        script.append(3);
    }

    /** Each way to make a log smaller, and the whole log's end, twice: open and closed. */
    private static void shrinking(CrashScript script) {
        script.openLog();
        for (int i = 0; i < 50; i++) {
            script.append(i / 12);
        }
        script.checkpointHighWatermark(45);
        script.deleteBefore(10);
        script.append(5);
        script.retain(3000);
        script.append(5);
        script.truncateAfter(49);
        script.deleteBefore(45);
        script.restart();
        script.appendReplicated(6, 3, 4);
        script.deleteLog();
        script.maintain();
        script.openLog();
        for (int i = 0; i < 5; i++) {
            script.append(1);
        }
        script.flush();
        script.append(1);
        script.closeLog();
        script.deleteLog();
        script.openLog();
        script.append(0);
        script.maintain();
    }

    // D-01, D-02, D-05, D-06, D-07, D-08, D-09, D-11, D-13, ST-06, ST-33: at any step, a process crash loses nothing,
    // and a power failure leaves a prefix with all flushed records. Recovery is idempotent.
    @Test
    void shouldRecoverFromACrashAtEveryStep() {
        final CrashWalk walk = walk(CrashTest::everything, 1, 1);
        assertTrue(walk.points.get() > 300 / CrashWalk.STEPS, () -> "points=" + walk.points);
    }

    /** Small batches, which are stored into the mapping, among large ones, which are written through the channel. */
    private static void ofAllSizes(CrashScript script) {
        script.openLog();
        for (int i = 0; i < 12; i++) {
            script.append(0);
            script.appendLarge(0);
            if (i % 4 == 0) {
                script.maintain();
            }
        }
        script.flush();
        script.appendLarge(1);
        script.append(1);
        script.truncateAfter(23);
        script.append(2);
        script.appendLarge(2);
        script.truncateAfter(20);
        script.appendLarge(3);
        script.restart();
        script.appendLarge(3);
        script.append(3);
        script.maintain();
    }

    // D-01, D-04: a batch that was being written when the process died is truncated, on either write path.
    @Test
    @Tag("sample-crash")
    void shouldRecoverFromACrashAtEveryStepWithBatchesOfAllSizes() {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(32 * 1024)
                .batchBytesMax(8 * 1024)
                .retentionAge(LogConfig.FOREVER)
                .build();
        System.err.println(
                "seed=" + seed + "; replay: mvn -pl log-storage test -Dtest=CrashTest -D" + SEED + "=" + seed);
        final CrashWalk walk = new CrashWalk(seed, config, 2, 1);
        walk.run(CrashTest::ofAllSizes);
        assertTrue(walk.points.get() > 100 / CrashWalk.STEPS, () -> "points=" + walk.points);
    }

    /** Background flushes of the active segment, around a roll, a truncation and a restart. */
    private static void flushedInBackground(CrashScript script) {
        script.enableBackgroundFlush();
        script.openLog();
        appendAndFlushInBackground(script, 6);
        script.truncateAfter(script.size() - 3);
        appendAndFlushInBackground(script, 3);
        script.restart();
        appendAndFlushInBackground(script, 2);
    }

    private static void appendAndFlushInBackground(CrashScript script, int rounds) {
        for (int round = 0; round < rounds; round++) {
            for (int i = 0; i < 20; i++) {
                script.append(0);
            }
            script.flushInBackground();
        }
    }

    // D-01, D-07: a flush of the written range covers every record below the flushed offset.
    @Test
    void shouldRecoverFromACrashAtEveryStepOfBackgroundFlushes() {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(16 * 1024)
                .batchBytesMax(1024)
                .retentionAge(LogConfig.FOREVER)
                .build();
        System.err.println(
                "seed=" + seed + "; replay: mvn -pl log-storage test -Dtest=CrashTest -D" + SEED + "=" + seed);
        final CrashWalk walk = new CrashWalk(seed, config, 1, 1);
        walk.run(CrashTest::flushedInBackground);
        assertTrue(
                new FaultyFileSystem().isWindows() || walk.rangeForces.get() >= 5,
                () -> "rangeForces=" + walk.rangeForces);
    }

    // D-10, D-14, ST-12, ST-32: records that are deleted go from the oldest on, and never above the high watermark; a
    // log that was deleted does not come back.
    @Test
    void shouldRecoverFromACrashAtEveryStepOfEveryDeletion() {
        final CrashWalk walk = walk(CrashTest::shrinking, 1, 1);
        assertTrue(walk.points.get() > 200 / CrashWalk.STEPS, () -> "points=" + walk.points);
    }

    // D-01: recovery itself may be stopped at any of its steps: at some of them, by the seed, or at each with
    // -Dtidemark.long=true (tens of thousands, a minute).
    @Test
    void shouldRecoverFromACrashAtEveryStepOfEveryRecovery() {
        final CrashWalk walk = walk(CrashTest::briefly, 1, Boolean.getBoolean(WHOLE) ? Integer.MAX_VALUE : 3);
        assertTrue(walk.secondPoints.get() > 500 / CrashWalk.STEPS, () -> "secondPoints=" + walk.secondPoints);
    }

    private CrashWalk walk(CrashScript.Steps steps, int powerImages, int secondCrashes) {
        System.err.println(
                "seed=" + seed + "; replay: mvn -pl log-storage test -Dtest=CrashTest -D" + SEED + "=" + seed);
        final LogConfig config = Unflushed.builder()
                .segmentBytes(4096)
                .batchBytesMax(1024)
                .indexIntervalBytes(200)
                .indexBytes(4096)
                // A disk in memory does not know when a file was changed.
                .retentionAge(LogConfig.FOREVER)
                .build();
        final CrashWalk walk = new CrashWalk(seed, config, powerImages, secondCrashes);
        walk.run(steps);
        return walk;
    }
}
