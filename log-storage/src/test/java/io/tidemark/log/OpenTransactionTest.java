package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("windows")
class OpenTransactionTest {
    private final CompactedLog table = new CompactedLog();

    private void appendTransactional(byte[] key, boolean isMarker) {
        final BatchBuilder batch = new BatchBuilder(256).transactional(true).control(isMarker);
        batch.append(1, key, new byte[6]);
        table.log.replica().append(batch.buffer(), 0, batch.build(7, (short) 0, 0), 0);
    }

    private List<Long> offsets() {
        return table.log.read(0, 99).stream().map(LogRecord::offset).toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCompactOnlyUpToATransactionUntilItEnds(boolean commits) {
        final Log log = table.open(CompactedLog.memory(), CompactedLog.DATA);
        table.append("a=1", "a=2");
        appendTransactional("a".getBytes(UTF_8), false);
        table.append("b=1", "b=2");

        try (Warnings warnings = new Warnings()) {
            assertEquals(2, log.compact());
            table.time.pass(Duration.ofMinutes(1));
            table.maintain();
            assertEquals(2, log.compact());
            assertEquals(1, warnings.count("open Kafka transaction", "offset=2"));
        }
        assertEquals(List.of(1L, 2L, 3L, 4L), offsets());

        appendTransactional(new byte[] {0, 0, 0, (byte) (commits ? 1 : 0)}, true);
        assertEquals(6, log.compact());
        assertEquals(List.of(commits ? 2L : 1L, 4L), offsets());
    }
}
