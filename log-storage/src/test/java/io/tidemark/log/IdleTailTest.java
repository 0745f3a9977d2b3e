package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.MemoryDisk;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A tail at the end of a log does not read again until something changes. These are the changes. */
class IdleTailTest {
    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private Log log;
    private LogTail tail;

    @BeforeEach
    void reachTheEnd() {
        log = Unflushed.open(directory);
        tail = log.tail(0);
        log.append(new byte[] {0});
        assertNext(0);
    }

    @AfterEach
    void close() {
        tail.close();
        log.close();
    }

    private void assertNext(long offset) {
        assertTrue(tail.advance());
        assertEquals(offset, tail.record().offset());
        assertFalse(tail.advance());
        assertFalse(tail.advance());
    }

    @Test
    void shouldNoticeEachAppendAndASeek() {
        for (int i = 1; i < 200; i++) {
            log.append(new byte[i]);
            assertNext(i);
        }
        tail.seek(199);
        assertNext(199);
    }

    @Test
    void shouldNoticeAFlush() {
        tail.flushedOnly();
        log.append(new byte[] {1});
        assertFalse(tail.advance());
        log.flush();
        assertNext(1);
    }

    @Test
    void shouldNoticeATruncationAfterWhichTheLogHasTheSameEnd() {
        log.truncateTo(0);
        log.append(new byte[] {1});
        assertThrows(OffsetOutOfRangeException.class, tail::advance);
    }

    @Test
    void shouldNoticeThatTheLogWasClosed() {
        log.close();
        assertThrows(IllegalStateException.class, tail::advance);
    }

    @Test
    void shouldNoticeThatAnotherThreadClosedIt() {
        CompletableFuture.runAsync(tail::close).join();
        assertThrows(IllegalStateException.class, tail::advance);
    }
}
