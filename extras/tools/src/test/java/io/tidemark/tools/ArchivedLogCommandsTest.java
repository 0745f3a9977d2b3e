package io.tidemark.tools;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The {@code log} commands on a log whose first records are only in its archive. */
final class ArchivedLogCommandsTest {
    @TempDir
    Path root = Path.of("");

    private ArchivedLog log() {
        return new ArchivedLog(root.resolve("orders"), root.resolve("archive"));
    }

    @BeforeEach
    void write() throws InterruptedException {
        try (Log log = log().open()) {
            ArchivedLog.append(log, 100);
            log.deleteRecordsBefore(3);
            log.positions().commit("billing", 7);
            await("local retention", () -> log.remoteStatus().localStartOffset() >= 400);
            assertArrayEquals(ArchivedLog.value(7), log.read(7, 1).get(0).value());
        }
    }

    private static CommandRun run(int exitCode, String command, Path directory) {
        CommandRun run = CommandRun.of(Stream.concat(Stream.of(command.split(" ")), Stream.of(directory.toString()))
                .toArray(String[]::new));
        assertEquals(exitCode, run.exitCode(), command + ": " + run.describe());
        return run;
    }

    private void assertAcceptedAndArchiveUnchanged(Path directory) throws IOException {
        Map<Path, Integer> before = log().archiveContent();
        for (String command : List.of(
                "log verify",
                "log dump --records --indexes",
                "log recover --dry-run",
                "log salvage --dry-run",
                "log recover",
                "log salvage",
                "log verify")) {
            run(0, command, directory);
        }
        run(0, "log verify", directory.resolve("log-0"));
        assertEquals(before, log().archiveContent());
        try (Log log = Log.open(directory)) {
            assertEquals(3, log.logStartOffset());
            assertEquals(500, log.logEndOffset());
            assertEquals(7, log.positions().committed("billing").orElseThrow());
            assertArrayEquals(ArchivedLog.value(3), log.read(3, 1).get(0).value());
        }
    }

    @Test
    void shouldAcceptAClosedLog() throws IOException {
        assertAcceptedAndArchiveUnchanged(log().directory());
    }

    @Test
    void shouldAcceptALogThatWasNotClosed() throws IOException {
        Path cache = Files.createDirectories(log().directory().resolve("log-0/tidemark.cache"));
        Files.writeString(cache.resolve("1"), "a download");
        Files.delete(log().directory().resolve("tidemark.clean-stop"));

        assertAcceptedAndArchiveUnchanged(log().directory());
    }

    @Test
    void shouldAcceptARestoredLog() throws IOException {
        Log.restore(log().archive().toString(), root.resolve("restored"));

        assertAcceptedAndArchiveUnchanged(root.resolve("restored"));
    }

    @Test
    void shouldSalvageFromTheArchive() throws IOException {
        ArchivedLog.corrupt(log().directory(), 497);
        Map<Path, Integer> before = log().archiveContent();

        run(1, "log verify", log().directory());
        CommandRun salvage = run(0, "log salvage", log().directory());

        assertTrue(salvage.out().contains("lostOffsets=0"), salvage.describe());
        assertEquals(before, log().archiveContent());
        assertAcceptedAndArchiveUnchanged(log().directory());
    }

    @Test
    void shouldReportAnUnfinishedRestore() throws IOException {
        Files.createFile(log().directory().resolve("log-0/tidemark.restoring"));

        CommandRun verify = run(1, "log verify", log().directory());

        assertEquals(1, verify.outLines().size(), verify.describe());
        assertTrue(verify.out().contains("has not finished; run 'tidemark remote restore' again"), verify.describe());
    }

    @Test
    void shouldReportACorruptArchiveCheckpointThatTheNextOpenRewrites() throws IOException {
        Path file = log().directory().resolve("log-0/tidemark.remote");
        Files.writeString(file, Files.readString(file).replace("deletedBelow=3", "deletedBelow=4"));

        CommandRun verify = run(1, "log verify", log().directory());

        assertTrue(verify.out().contains("archive checkpoint is corrupt"), verify.describe());
        log().open().close();
        assertAcceptedAndArchiveUnchanged(log().directory());
    }
}
