package io.tidemark.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.wire.MessageWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AgeReportsTest {
    private final AgeReports reports = new AgeReports();
    private final MessageWriter writer = new MessageWriter();

    @Test
    void shouldRepeatAReportUntilTheFollowerHasTheWholeSegment(@TempDir Path directory) {
        try (Log log = Log.openSingleWriter(
                directory,
                LogConfig.builder().segmentBytes(1024).batchBytesMax(1024).build())) {
            BatchBuilder batch = new BatchBuilder(1000);
            batch.append(1, null, new byte[250]);
            int length = batch.build(-1, (short) -1, -1);
            log.replica().startEpoch(0);
            for (int i = 0; i < 6; i++) {
                log.replica().append(batch.buffer(), 0, length, 0);
            }
            assertEquals(3, log.replica().retention().agesAt(0).toOffset());

            for (long sent = 1; sent <= log.logEndOffset(); sent++) {
                assertTrue(reports.isPending(), "the reports ended before offset " + sent);
                reports.encodeNext(writer.fetchReply().partitionsCount(1).next(), log, sent);
            }

            assertFalse(reports.isPending());
        }
    }
}
