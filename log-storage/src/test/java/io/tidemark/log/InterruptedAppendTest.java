package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.appendReplicated;
import static io.tidemark.log.TestBatches.batch;
import static io.tidemark.log.TestBatches.records;
import static io.tidemark.log.TestBatches.replicated;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A writer that is paused or killed while it stores a base offset, of which only some bytes are then in the file. */
class InterruptedAppendTest {
    private static final int OFFSET = 0x364;
    private static final int BATCH_BYTES = batch("v").capacity();

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(longs = {0, 0x300})
    void shouldEndTheLogBeforeABatchWhoseOffsetIsPartlyStored(long stored) throws IOException {
        killedAfter(OFFSET + 1, stored);
        try (ReadOnlyLog reader = Log.openReadOnly(directory);
                ReadOnlyTail tail = reader.tail(OFFSET)) {
            assertEquals(OFFSET, reader.logEndOffset());
            assertEquals(OFFSET, reader.read(0, Integer.MAX_VALUE).size());
            assertFalse(tail.advance());
            assertTrue(Log.verify(directory).isIntact());
            try (Log log = Unflushed.open(directory)) {
                assertEquals(OFFSET, append(log, 0, "next"));
                assertEquals(List.of(OFFSET + "@0=next"), records(log, OFFSET));
                assertEquals(1, reader.read(OFFSET, 10).size());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0x360, 0x200, 0x64, 0x365})
    void shouldRejectAnyOtherOffset(long stored) throws IOException {
        killedAfter(OFFSET + 1, stored);
        assertCorrupt();
    }

    @Test
    void shouldRejectSuchAnOffsetBeforeAnotherBatch() throws IOException {
        killedAfter(OFFSET + 2, 0x300);
        assertCorrupt();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 0x300})
    void shouldKeepTheBatchBeforeItThatFollowsAGap(long stored) throws IOException {
        final LogStore store = LogStore.open(directory, LogStoreConfig.defaults());
        final Log killed = SampleLog.open(store, Unflushed.CONFIG);
        for (final long offset : new long[] {0, OFFSET - 1, OFFSET}) {
            appendReplicated(killed, replicated(offset, 0, "v"));
        }
        store.abandon();
        overwriteBaseOffset(2, stored);
        try (ReadOnlyLog reader = Log.openReadOnly(directory)) {
            assertEquals(OFFSET, reader.logEndOffset());
        }
        assertTrue(Log.verify(directory).isIntact());
        try (Log log = Unflushed.open(directory)) {
            assertEquals(List.of("0@0=v", OFFSET - 1 + "@0=v"), records(log, 0));
        }
    }

    /** Stored into the mapping, 0x364 could be left as 0x300, which is a legal offset after a gap. */
    @Test
    void shouldWriteABatchAfterAGapWithOneCall() {
        final FaultyFileSystem disk = new FaultyFileSystem();
        try (Log log = SampleLog.open(CrashScript.open(directory, disk), Unflushed.CONFIG)) {
            appendReplicated(log, replicated(0, 0, "first"));
            appendReplicated(log, replicated(0x100, 0, "after a gap"));
            final long writes = disk.calls(Call.WRITE);
            appendReplicated(log, replicated(OFFSET, 0, "after another"));
            assertEquals(writes + 1, disk.calls(Call.WRITE));
            appendReplicated(log, replicated(OFFSET + 1, 0, "next"));
            assertEquals(List.of(OFFSET + "@0=after another", OFFSET + 1 + "@0=next"), records(log, OFFSET));
        }
    }

    /** Leaves a killed log of so many batches, with another base offset in the one at {@link #OFFSET}. */
    private void killedAfter(int batches, long stored) throws IOException {
        final LogStore store = LogStore.open(directory, LogStoreConfig.defaults());
        final Log log = SampleLog.open(store, Unflushed.CONFIG);
        for (int i = 0; i < batches; i++) {
            append(log, 0, "v");
        }
        store.abandon();
        overwriteBaseOffset(OFFSET, stored);
    }

    private void assertCorrupt() {
        try (ReadOnlyLog reader = Log.openReadOnly(directory)) {
            assertThrows(CorruptLogException.class, reader::logEndOffset);
        }
        assertThrows(CorruptLogException.class, () -> Unflushed.open(directory));
    }

    private void overwriteBaseOffset(long batch, long stored) throws IOException {
        final Path segment = directory.resolve("log-0/00000000000000000000.log");
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(batch * BATCH_BYTES);
            file.writeLong(stored);
        }
    }
}
