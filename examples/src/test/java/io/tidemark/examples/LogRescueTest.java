package io.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.RemoteLog;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the example, which checks the restored log itself. */
@Tag("slow")
final class LogRescueTest {
    @Test
    void shouldRestoreTheLogOfAKilledWriter(@TempDir Path root) throws Exception {
        new LogRescue(root).run();

        try (RemoteLog archive = RemoteLog.open(root.resolve("archive").toString())) {
            assertTrue(archive.describe().endOffset() > 10_000);
            assertEquals(0, archive.verify().lostOffsets());
        }
    }
}
