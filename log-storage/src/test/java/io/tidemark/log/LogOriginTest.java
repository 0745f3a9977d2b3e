package io.tidemark.log;

import static io.tidemark.log.OriginTableTest.keepLines;
import static io.tidemark.log.OriginTableTest.makeLookLikeRelease04;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.memory.Buffers;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tells the original files of a log from copies, moved directories and those that an earlier release has changed. */
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "runs cp and tar, and needs inodes and ctimes")
class LogOriginTest {
    private static final LogConfig SMALL =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(1024).build();
    private static final String FIRST = "00000000000000000000.log";

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private static void append(Log log, int count) {
        for (int i = 0; i < count; i++) {
            SmallLog.append(log, 1, "k");
        }
        log.flush();
    }

    private static void assertRecords(Log log, long from, long to) {
        assertEquals(from, log.logStartOffset());
        assertEquals(
                LongStream.range(from, to).boxed().toList(),
                log.read(from, 1000).stream()
                        .map(record -> SmallLog.offsetIn(record.value()))
                        .toList());
    }

    private void run(String command) throws Exception {
        Shell.run(root, command);
    }

    private LogStore store(String name) {
        return LogStore.open(root.resolve(name), LogStoreConfig.defaults());
    }

    @Test
    void shouldGiveTheActiveSegmentALaterSecondOnceAppendsPause() throws IOException {
        final TestTime time = new TestTime();
        try (LogStore store = LogStore.open(
                root, LogStoreConfig.defaults(), new SystemFileSystem(), time.epochClock(), time.nanoClock())) {
            append(StandaloneLogs.open(store, SMALL, false), 1);
            store.maintain();
            final Path segment = root.resolve("log-0").resolve(FIRST);
            final long writtenMs = Files.getLastModifiedTime(segment).toMillis();

            for (int i = 0; i < 3; i++) {
                time.pass(Duration.ofSeconds(1));
                store.maintain();
                assertEquals(
                        writtenMs + 1_000, Files.getLastModifiedTime(segment).toMillis());
            }
        }
    }

    /** Leaves a killed log with 94 flushed records whose last four are zeros. */
    private void killAndLoseTheEnd() throws IOException {
        final LogStore store = store("data");
        append(StandaloneLogs.open(store, SMALL, false), 94);
        store.abandon();
        zero(SmallLog.batches(root.resolve("data")).get(90), 4);
    }

    private static void zero(SmallLog.Stored first, int batches) throws IOException {
        try (FileChannel file = FileChannel.open(first.file(), StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(batches * first.size()), first.position());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "true",
                "mv data x; mv x data",
                "chmod -R g+w,o-r data",
                "cp -a data x; cp -a x/. data",
                "cp -a data x; cp -a x/log-0/tidemark.bounds x/log-0/*.log data/log-0",
                "mv data/log-0 x; rm -r data; mkdir data; mv x data/log-0"
            })
    void shouldRejectALossInTheOriginalFiles(String command) throws Exception {
        killAndLoseTheEnd();
        run(command);
        final String error = assertThrows(CorruptLogException.class, () -> Log.open(root.resolve("data")))
                .getMessage();
        assertTrue(error.contains("fromOffset=90, nextOffset=94"), error);
        assertEquals(4, Log.salvage(root.resolve("data")).lostOffsets());
        try (Log log = Log.open(root.resolve("data"))) {
            assertEquals(94, log.logEndOffset());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cp -r data x; rm -r data; mv x data",
                "mv data x; cp -a x data",
                "tar cf x.tar data; mv data x; tar xf x.tar",
                "cp -r data/log-0 x; rm -r data; mkdir data; mv x data/log-0"
            })
    void shouldReportTheSameLossInACopyOnce(String command) throws Exception {
        killAndLoseTheEnd();
        run(command);
        final LogStore store = store("data");
        final Log log = StandaloneLogs.open(store, SMALL, false);
        assertEquals(4, log.recoveryReport().lostOffsets());
        assertRecords(log, 0, 90);
        store.abandon();
        zero(SmallLog.batches(root.resolve("data")).get(89), 1);
        assertThrows(CorruptLogException.class, () -> Log.open(root.resolve("data")));
    }

    @Test
    void shouldTellTheListenerAndLowerThePositionsOfACopy() throws Exception {
        try (LogStore store = store("data")) {
            final Log log = store.openShared("orders", SMALL);
            append(log, 10);
            run("mkdir copy; cp -r data/orders-0 copy");
            append(log, 5);
            log.positions().commit("reader", 15);
            run("cp data/orders-0/tidemark.positions data/orders-0/tidemark.bounds copy/orders-0");
        }
        final List<Long> lost = new ArrayList<>();
        try (LogStore store = store("copy")) {
            assertEquals(0, store.recoverAll(SMALL, Runnable::run, new RecoveryListener() {
                @Override
                public void recovered(TopicPartition partition, RecoveryReport report, long end, int done, int total) {
                    lost.add(report.lostOffsets());
                }

                @Override
                public void failed(TopicPartition partition, StorageException failure, int done, int total) {}
            }));
            assertEquals(List.of(5L), lost);
            assertEquals(
                    Map.of("reader", 10L),
                    store.openShared("orders", SMALL).positions().all());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "truncate -s -128 $LAST",
                "truncate -s -3 $LAST",
                "truncate -s 0 $LAST",
                "rm $LAST",
                "rm ${LAST%.log}.*",
                "rm copy/log-0/" + FIRST
            })
    void shouldRejectADamagedCopyOfAClosedLog(String damage) throws Exception {
        try (Log log = Log.openSingleWriter(root.resolve("data"), SMALL)) {
            append(log, 100);
        }
        run("cp -r data copy; LAST=$(ls copy/log-0/*.log | tail -1); " + damage);
        assertRejectedUntilCopiedAgain();
    }

    private void assertRejectedUntilCopiedAgain() throws Exception {
        assertFalse(Log.verify(root.resolve("copy")).isIntact());
        final String error = assertThrows(CorruptLogException.class, () -> Log.open(root.resolve("copy")))
                .getMessage();
        assertTrue(error.contains("repeat the copy"), error);
        run("rm -r copy; cp -r data copy");
        for (final String name : List.of("copy", "data")) {
            try (Log log = Log.open(root.resolve(name))) {
                assertRecords(log, 0, 100);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"gap", "short", "bit", "zeros"})
    void shouldRejectALossInTheMiddleOfALiveCopy(String damage) throws Exception {
        try (Log log = Log.openSingleWriter(root.resolve("data"), SMALL)) {
            append(log, 100);
            run("cp -r data copy");
        }
        final List<SmallLog.Stored> batches = SmallLog.batches(root.resolve("copy"));
        switch (damage) {
            case "gap" -> Files.delete(batches.get(40).file());
            case "short" -> run("truncate -s 1000 " + batches.get(40).file());
            case "bit" -> batches.get(97).flip(100, 1);
            default -> zero(batches.get(40), 2);
        }
        assertRejectedUntilCopiedAgain();
    }

    @ParameterizedTest
    @ValueSource(ints = {97, 90})
    void shouldEndALiveCopyWhereItsReaderOvertookTheWriter(int end) throws Exception {
        try (Log log = Log.openSingleWriter(root.resolve("data"), SMALL)) {
            append(log, 100);
            run("cp -r data copy");
        }
        // The zeros lie before later batches, or before a later segment.
        zero(SmallLog.batches(root.resolve("copy")).get(end), end > 96 ? 1 : 96 - end);
        try (Log log = Log.open(root.resolve("copy"))) {
            assertRecords(log, 0, end);
            assertEquals(100 - end, log.recoveryReport().lostOffsets());
        }
    }

    @Test
    void shouldOpenALiveCopyOfALogThatWasGivenCompactedBatches() throws Exception {
        try (Log log = Log.openSingleWriter(
                root.resolve("data"),
                SMALL.toBuilder().cleanupPolicy(CleanupPolicy.COMPACT).build())) {
            final byte[] empty = LostBatch.encodeEmpty(0, 5, 0);
            log.replica().appendReplicated(Buffers.wrap(empty), 0, empty.length, 0);
            append(log, 1);
            run("cp -r data copy");
        }
        try (Log log = Log.open(root.resolve("copy"))) {
            assertEquals(6, log.logEndOffset());
        }
    }

    private static void fill(LogStore store, String name, int count, long start, long position) {
        try (Log log = store.openShared(
                name, SMALL.toBuilder().retentionBytes(1_000_000 + position).build())) {
            append(log, count);
            log.deleteRecordsBefore(start);
            log.positions().commit("reader", position);
        }
    }

    private static void assertLog(LogStore store, String name, long start, long end, long position) {
        try (Log log = store.openShared(name, Unflushed.CONFIG)) {
            assertRecords(log, start, end);
            assertEquals(Map.of("reader", position), log.positions().all());
            assertEquals(1_000_000 + position, log.config().retentionBytes());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"log", "orders"})
    void shouldRestoreOneLogFromAnOlderOrNewerBackup(String name) throws Exception {
        final String log = "data/" + name + "-0";
        try (LogStore store = store("data")) {
            fill(store, name, 100, 10, 20);
            run("cp -a " + log + " older");
            fill(store, name, 100, 150, 180);
            fill(store, "other", 5, 1, 2);
        }
        run("mv " + log + " newer; cp -a older " + log);
        assertEquals(List.of(), Log.verify(root.resolve("data")).problems());
        try (LogStore store = store("data")) {
            assertLog(store, "other", 1, 5, 2);
        }
        try (LogStore store = store("data")) {
            assertLog(store, name, 10, 100, 20);
            run("rm -r " + log + "; mv newer " + log);
            assertLog(store, name, 150, 200, 180);
            run("rm -r " + log + "; cp -r older " + log);
            assertLog(store, name, 10, 100, 20);
        }
        try (LogStore store = store("data")) {
            assertLog(store, name, 10, 100, 20);
        }
    }

    @Test
    void shouldMoveAndRenameLogs() throws Exception {
        try (LogStore one = store("one");
                LogStore two = store("two")) {
            fill(one, "log", 100, 10, 20);
            fill(one, "orders", 50, 40, 45);
            fill(two, "log", 200, 150, 180);
        }
        run("mv two/log-0 two/old-0; mv one/orders-0 two/log-0; mkdir three; mv one/log-0 three");
        for (final String name : List.of("two", "three")) {
            try (ReadOnlyLog log = Log.openReadOnly(root.resolve(name))) {
                assertEquals(name.equals("two") ? 40 : 10, log.logStartOffset());
                assertEquals(name.equals("two") ? 50 : 100, log.logEndOffset());
            }
        }
        try (LogStore one = store("one");
                LogStore two = store("two");
                LogStore three = store("three")) {
            assertLog(two, "old", 150, 200, 180);
            assertLog(two, "log", 40, 50, 45);
            assertLog(three, "log", 10, 100, 20);
            assertEquals(Map.of(), one.openShared("log", SMALL).positions().all());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"log", "orders"})
    void shouldCreateADeletedLogAgain(String name) throws Exception {
        try (LogStore store = store("data")) {
            fill(store, name, 100, 10, 20);
            final TopicPartition partition = new TopicPartition(name, 0);
            store.delete(partition, store.topicIdOf(partition).orElseThrow());
            assertEquals(Map.of(), store.openShared(name, SMALL).positions().all());
            store.closeLog(partition);
            fill(store, name, 50, 5, 6);
        }
        run("mv data/" + name + "-0 aside");
        try (Warnings warnings = new Warnings();
                LogStore store = store("data");
                Log log = store.openShared(name, SMALL)) {
            assertRecords(log, 0, 0);
            assertEquals(Map.of(), log.positions().all());
            assertEquals(1, warnings.count("put its directory back"));
        }
        run("rm -r data/" + name + "-0; mv aside data/" + name + "-0");
        try (LogStore store = store("data")) {
            assertLog(store, name, 5, 50, 6);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"this release", "0.4", "another store"})
    void shouldIgnoreABoundsFileThatRelease03HasLeftBehind(String writer) throws Exception {
        final Path data = root.resolve("data");
        try (LogStore store = store("data")) {
            fill(store, "log", 100, 10, 95);
        }
        if (writer.equals("0.4")) {
            makeLookLikeRelease04(data);
        } else if (writer.equals("another store")) {
            run("rm data/meta.properties");
        }
        final Path bounds = data.resolve("log-0/tidemark.bounds");
        final byte[] before = Files.readAllBytes(bounds);
        final FileTime written = Files.getLastModifiedTime(bounds);
        run("true");
        try (LogStore store = store("data")) {
            store.openShared("log", SMALL).truncateTo(90);
            store.closeLog(new TopicPartition("log", 0));
            fill(store, "log", 1, 12, 20);
        }
        Files.setLastModifiedTime(Files.write(bounds, before), written);
        keepLines(data.resolve("tidemark.properties"), "(?!manifests|crc32c).*");
        try (LogStore store = store("data")) {
            fill(store, "other", 1, 0, 0);
            if (writer.equals("another store")) {
                assertLog(store, "log", 12, 91, 20);
            }
        }
        try (LogStore store = store("data")) {
            assertLog(store, "log", 12, 91, 20);
        }
    }

    @Test
    void shouldCheckACopyOfRelease04LikeItsOriginal() throws Exception {
        killAndLoseTheEnd();
        makeLookLikeRelease04(root.resolve("data"));
        run("cp -r data copy; mkdir alone; cp -r data/log-0 alone");
        for (final String name : List.of("data", "copy", "alone")) {
            assertThrows(CorruptLogException.class, () -> Log.open(root.resolve(name)));
            assertEquals(4, Log.salvage(root.resolve(name)).lostOffsets());
        }
    }

    @Test
    void shouldRestoreOneLogOfRelease04ThroughABackup() throws Exception {
        try (LogStore store = store("data")) {
            fill(store, "log", 100, 10, 20);
        }
        run("cp -a data old");
        makeLookLikeRelease04(root.resolve("old"));
        try (LogStore store = store("data")) {
            fill(store, "log", 100, 150, 180);
        }
        run("rm -r data/log-0; cp -a old/log-0 data");
        assertThrows(CorruptLogException.class, () -> Log.open(root.resolve("data")));
        Log.backup(root.resolve("old/log-0"), root.resolve("backup"));
        run("rm -r data/log-0; cp -a backup/log-0 data");
        try (LogStore store = store("data")) {
            assertLog(store, "log", 10, 100, 20);
        }
    }
}
