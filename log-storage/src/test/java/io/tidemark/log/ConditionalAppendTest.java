package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConditionalAppendTest {
    private static final byte[] VALUE = {1};

    @Test
    void shouldLetOneRacingAppendWinEachOffset(@TempDir Path dir) {
        try (Log log = Log.open(dir)) {
            List<CompletableFuture<Long>> wins = IntStream.range(0, 3)
                    .mapToObj(i -> CompletableFuture.supplyAsync(
                            () -> IntStream.range(0, 300)
                                    .filter(offset -> wins(log, offset))
                                    .count(),
                            task -> new Thread(task).start()))
                    .toList();
            assertEquals(300, wins.stream().mapToLong(CompletableFuture::join).sum());
            assertEquals(300, log.logEndOffset());
        }
    }

    private static boolean wins(Log log, long offset) {
        try {
            assertEquals(offset, log.appendIf(offset, null, VALUE));
            return true;
        } catch (OffsetMismatchException lost) {
            assertTrue(lost.endOffset() > offset);
            return false;
        }
    }

    @Test
    void shouldKeepARejectedBuilder(@TempDir Path dir) {
        try (Log log = Log.openSingleWriter(
                dir, Unflushed.builder().durability(LogDurability.FSYNCED).build())) {
            BatchBuilder batch = new BatchBuilder(1024);
            batch.append(1, null, VALUE);
            log.append(VALUE);
            assertThrows(OffsetMismatchException.class, () -> log.appendIf(0, batch));
            assertThrows(OffsetMismatchException.class, () -> log.appendIf(Long.MAX_VALUE, batch));
            assertThrows(IllegalArgumentException.class, () -> log.appendIf(-1, batch));
            assertEquals(1, log.appendIf(1, batch));
            assertEquals(2, log.read(0, 10).size());
        }
    }
}
