package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.backup.Backups;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.SealedOffsets;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.readonly.DirectoryReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A step that is done for each log of a store must not rewrite the store's checkpoints each time. */
class StoreGrowthTest {
    private static final UUID TOPIC = new UUID(4, 2);
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(1 << 12).batchBytesMax(1 << 12).build();
    private static final int LOGS = SealedOffsets.MANY_LOGS + 1;
    private static final TopicPartition LAST = name(LOGS - 1);

    private final TestTime time = new TestTime();
    private final FaultyFileSystem fileSystem = new FaultyFileSystem(new MemoryFileSystem(CONFIG.segmentBytes()));
    private Path directory = Path.of("/data");

    enum Step {
        CLOSE,
        DELETE_LOG
    }

    private LogStore open() {
        return LogStore.open(directory, LogStoreConfig.defaults(), fileSystem, time.epochClock(), time.nanoClock());
    }

    private static TopicPartition name(int i) {
        return new TopicPartition("orders", i);
    }

    private static List<Log> fill(LogStore store, int count) {
        final List<Log> logs = IntStream.range(0, count)
                .mapToObj(i -> store.openLog(name(i), TOPIC, CONFIG))
                .toList();
        for (final Log log : logs) {
            log.append(new byte[1]);
            log.append(new byte[1]);
            log.flush();
        }
        return logs;
    }

    private long checkpointedStart() throws IOException {
        final SealedOffsets starts = SealedOffsets.logStarts(fileSystem, directory);
        return Objects.requireNonNull(starts.readKafkaFile()).getOrDefault(LAST, 0L);
    }

    @ParameterizedTest
    @EnumSource(Step.class)
    void shouldWriteInProportionToTheNumberOfLogs(Step step) {
        final long few = bytesPerLog(step, 20);
        final long many = bytesPerLog(step, 200);
        assertTrue(many < 1.5 * few, "bytes per log: few=" + few + ", many=" + many);
    }

    private long bytesPerLog(Step step, int count) {
        directory = Path.of("/data-" + count);
        final long before;
        try (LogStore store = open()) {
            final List<Log> logs = fill(store, count);
            store.maintain();
            before = fileSystem.writtenBytes();
            for (int i = 0; i < count; i++) {
                switch (step) {
                    case CLOSE -> logs.get(i).close();
                    case DELETE_LOG -> store.delete(name(i), TOPIC);
                }
                store.maintain();
            }
        }
        return (fileSystem.writtenBytes() - before) / count;
    }

    @Test
    @Tag("slow")
    void shouldBackUpInProportionToTheNumberOfLogs() {
        final List<Long> few = backupBytesPerLog(20);
        final List<Long> many = backupBytesPerLog(100);
        for (int run = 0; run < few.size(); run++) {
            assertTrue(many.get(run) < 1.2 * few.get(run), "bytes per log: few=" + few + ", many=" + many);
        }
    }

    /** Counts the first backup, one after changes to each log, and one of the closed store. */
    private List<Long> backupBytesPerLog(int count) {
        directory = Path.of("/data-" + count);
        final List<Long> bytes = new ArrayList<>();
        final Runnable backUp = () -> {
            final long before = fileSystem.readBytes() + fileSystem.writtenBytes();
            Backups.of(fileSystem, directory, Path.of("/backup-" + count));
            bytes.add((fileSystem.readBytes() + fileSystem.writtenBytes() - before) / count);
        };
        try (LogStore store = open()) {
            final List<Log> logs = IntStream.range(0, count)
                    .mapToObj(i -> store.openShared("tenant" + i, CONFIG))
                    .toList();
            for (int run = 0; run < 2; run++) {
                for (final Log log : logs) {
                    log.deleteRecordsBefore(log.append(new byte[1]));
                    log.flush();
                }
                backUp.run();
            }
        }
        backUp.run();
        return bytes;
    }

    @Test
    void shouldFreeTheSpaceOfADeletedLogAfterAPause() {
        try (LogStore store = open()) {
            fill(store, LOGS + 1);
            store.maintain();
            for (int i = 0; i < 2; i++) {
                store.delete(name(i), TOPIC);
                store.maintain();
                assertEquals(i, store.pendingRemovals());
            }
            time.pass(Duration.ofMillis(LOGS));
            store.maintain();
            assertEquals(0, store.pendingRemovals());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepADeletionAfterAKillWithoutTheBoundsFile(boolean isMissing) throws IOException {
        final LogStore killed = open();
        fill(killed, LOGS).forEach(log -> log.deleteRecordsBefore(1));
        killed.abandon();
        final Path bounds = LogFile.BOUNDS.in(directory.resolve(LAST.toString()));
        if (isMissing) {
            fileSystem.delete(bounds);
        } else {
            try (FileHandle file = fileSystem.open(bounds, OpenMode.WRITE)) {
                file.write(ByteBuffer.allocate(8), 20);
            }
        }

        assertEquals(1, new DirectoryReader(fileSystem, directory, LAST).startOffset());
        try (LogStore store = open()) {
            assertEquals(1, store.openLog(LAST, TOPIC, CONFIG).logStartOffset());
        }
    }

    @Test
    void shouldKeepADeletionThatAnEarlierReleaseHasStoredOnlyInTheBoundsFile() throws IOException {
        final LogStore killed = open();
        fill(killed, LOGS).subList(0, LOGS - 1).forEach(log -> log.deleteRecordsBefore(1));
        killed.abandon();
        final LowerBounds bounds = LowerBounds.read(fileSystem, directory.resolve(LAST.toString()));
        final long inverted = bounds.get(Bound.HOME) ^ 1;
        bounds.lower(Bound.HOME, 0);
        bounds.raiseDurably(Bound.HOME, inverted);
        bounds.raiseDurably(Bound.LOG_START, 1);
        assertEquals(0, checkpointedStart());
        assertEquals(1, new DirectoryReader(fileSystem, directory, LAST).startOffset());
        final Path image = Path.of("/image");
        PowerFailures.writeDurableImage(fileSystem, directory, image);

        try (LogStore store = open()) {
            store.openLog(name(0), TOPIC, CONFIG).close();
        }
        assertEquals(1, checkpointedStart());

        directory = image;
        fileSystem.reboot("boot-2");
        try (LogStore store = open()) {
            assertEquals(1, store.openLog(LAST, TOPIC, CONFIG).logStartOffset());
        }
    }

    @Test
    void shouldDeleteNothingUnlessTheCheckpointIsWritten() throws IOException {
        final LogStore killed = open();
        final List<Log> logs = fill(killed, LOGS);
        logs.subList(0, LOGS - 1).forEach(log -> log.deleteRecordsBefore(1));
        final Log last = logs.get(LOGS - 1);
        fileSystem.failAll(Call.WRITE, file -> file.endsWith("tidemark.bounds"), new IOException("bad sector"));
        last.deleteRecordsBefore(1);
        assertEquals(1, checkpointedStart());

        fileSystem.heal();
        fileSystem.failAll(Call.WRITE, file -> true, new NoSpaceException("full"));
        assertThrows(DiskFullException.class, () -> last.deleteRecordsBefore(2));
        assertFalse(last.isFailed());
        fileSystem.heal();
        last.close();
        killed.abandon();
        try (LogStore store = open()) {
            assertEquals(1, store.openLog(LAST, TOPIC, CONFIG).logStartOffset());
        }
    }
}
