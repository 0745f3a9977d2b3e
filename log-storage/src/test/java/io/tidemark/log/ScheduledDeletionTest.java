package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScheduledDeletionTest {
    @Test
    void shouldDurablyApplyTheHighestRequestSinceTheLastTruncation(@TempDir Path dir) {
        try (Log log = Log.openSingleWriter(dir, LogConfig.defaults())) {
            IntStream.range(0, 9).forEach(i -> log.append(new byte[1]));
            log.scheduleDeleteBefore(8);
            log.truncateTo(4);
            IntStream.range(0, 9).forEach(i -> log.append(new byte[1]));
            log.scheduleDeleteBefore(3);
            log.scheduleDeleteBefore(2);
            assertThrows(OffsetOutOfRangeException.class, () -> log.scheduleDeleteBefore(14));
            log.maintain();
        }
        try (Log log = Log.open(dir)) {
            assertEquals(3, log.logStartOffset());
        }
    }
}
