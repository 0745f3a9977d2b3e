package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.WriterFencedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The {@code remote} commands on an archive in a directory, with 100 records in batches of five. */
final class RemoteCommandsTest {
    @TempDir
    Path root = Path.of("");

    private ArchivedLog source() {
        return new ArchivedLog(root.resolve("orders"), root.resolve("archive"));
    }

    private Path target() {
        return root.resolve("target");
    }

    @BeforeEach
    void write() throws InterruptedException {
        try (Log log = source().open()) {
            ArchivedLog.append(log, 10);
            log.positions().commit("billing", 42);
            ArchivedLog.append(log, 10);
        }
    }

    private CommandRun run(int exitCode, String line) {
        Map<String, Path> paths =
                Map.of("URI", source().archive(), "DIR", target(), "MISSING", root.resolve("missing"));
        CommandRun run = CommandRun.of(Stream.of(line.split(" "))
                .map(word -> paths.containsKey(word) ? String.valueOf(paths.get(word)) : word)
                .toArray(String[]::new));
        assertEquals(exitCode, run.exitCode(), line + ": " + run.describe());
        return run;
    }

    private void assertFails(int exitCode, String line, String message) {
        CommandRun run = run(exitCode, line);
        assertEquals("", run.out());
        assertEquals(1, run.err().lines().count(), run.describe());
        assertContains(run.err(), message);
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> part + " is not in " + text);
        }
    }

    private static void assertRecords(Log log, int count) {
        assertEquals(count, log.logEndOffset());
        for (int offset = 0; offset < count; offset++) {
            assertArrayEquals(
                    ArchivedLog.value(offset), log.read(offset, 1).get(0).value());
        }
    }

    @Test
    void shouldDescribeAndVerifyWithoutWriting() throws IOException {
        Map<Path, Integer> before = source().archiveContent();

        String text = run(0, "remote describe URI").out();
        assertContains(text, "location=" + source().archive(), "startOffset=0", "restorePoint=100", "sizeBytes=2");
        assertContains(text, "lastWrite=20", "generation=1", "setting.localRetentionBytes=0", "position.billing=42");
        assertContains(
                run(0, "remote describe URI --json").out(),
                "\"startOffset\":0,\"restorePoint\":100,",
                "\"localRetentionBytes\":\"0\"",
                "\"positions\":{\"billing\":42}}");
        assertEquals(
                List.of("total problems=0 lostOffsets=0"),
                run(0, "remote verify URI").outLines());
        assertEquals(before, source().archiveContent());
    }

    @Test
    void shouldListAMissingObjectAndItsOffsets() throws IOException {
        Path first = ArchivedLog.files(source().archive().resolve("objects")).get(0);
        Files.delete(first);

        assertContains(
                run(1, "remote verify URI").out(),
                String.valueOf(first.getFileName()),
                "LOST fromOffset=0 nextValidOffset=50",
                "total problems=1 lostOffsets=50");
        assertContains(
                run(1, "remote verify URI --json").out(),
                "\"lostRanges\":[{\"fromOffset\":0,\"nextValidOffset\":50}],\"lostOffsets\":50}");

        assertContains(run(0, "remote restore URI DIR --salvage").out(), "endOffset=100", "no log was fenced");
        assertEquals(50, Log.verify(target()).lostOffsets());
    }

    @Test
    void shouldRestoreACorruptArchiveOnlyIfTheLossIsAccepted() throws IOException {
        ArchivedLog.corrupt(source().archive(), 7);

        assertFails(1, "remote restore URI DIR", "--accept-loss");
        assertFails(1, "remote restore URI DIR --name orders", "no log was fenced");
        assertFails(2, "remote restore URI DIR --copy --accept-loss", "use --salvage");
        assertContains(run(0, "remote describe URI").out(), "generation=1");
        assertContains(
                run(0, "remote restore URI DIR --accept-loss").out(), "LOST lostOffsets=50", "bytes were verified");
        try (Log log = Log.open(target())) {
            assertArrayEquals(ArchivedLog.value(50), log.read(50, 1).get(0).value());
        }
    }

    @Test
    void shouldCopyNoCorruptRecordAndStartOverAfterwards() throws IOException {
        ArchivedLog.corrupt(source().archive(), 99);

        assertContains(run(1, "remote verify URI").out(), "nextValidOffset=100", "total problems=1");
        assertFails(1, "remote restore URI DIR --copy", "corrupt");
        assertContains(run(1, "log verify DIR").out(), "has not finished");
        run(0, "remote restore URI DIR --until-offset 20");
        run(0, "log verify DIR");
    }

    @Test
    void shouldTakeOverAndFenceTheRunningWriter() throws InterruptedException {
        try (Log previous = source().open()) {
            previous.upload(ArchivedLog.WAIT);

            assertContains(run(0, "remote restore URI DIR").out(), "restorePoint=100", "previous writer is now fenced");

            assertThrows(WriterFencedException.class, () -> ArchivedLog.append(previous, 1));
        }
        try (Log log = Log.open(target())) {
            assertEquals(42, log.positions().committed("billing").orElseThrow());
            ArchivedLog.append(log, 1);
            assertRecords(log, 105);
        }
        assertFails(1, "remote restore URI DIR", "already has a log");
    }

    @Test
    void shouldRestoreANamedLogBesideAnother() {
        try (LogStore store = LogStore.open(target(), LogStoreConfig.defaults())) {
            store.openShared("other", LogConfig.defaults()).append(ArchivedLog.value(0));
            assertFails(1, "remote restore URI DIR --name orders", "in use");
        }
        assertFails(1, "remote restore URI DIR --name other", "already has a log");

        assertContains(
                run(0, "remote restore URI DIR --name orders --json").out(),
                "\"name\":\"orders\",\"startOffset\":0,\"restorePoint\":100,\"previousWriterFenced\":true}");

        run(0, "log verify DIR");
        try (LogStore store = LogStore.open(target(), LogStoreConfig.defaults())) {
            assertRecords(store.openShared("orders", LogConfig.defaults()), 100);
            assertRecords(store.openShared("other", LogConfig.defaults()), 1);
        }
    }

    @Test
    void shouldNotRestoreIntoABrokersDirectory() throws IOException {
        Files.createFile(Files.createDirectory(target()).resolve("tidemark.metadata-checkpoint"));

        assertFails(1, "remote restore URI DIR --name orders", "a broker's data directory");
    }

    @Test
    void shouldSayWhereACopyEnds() throws IOException {
        assertCopy("--copy", 100, "no log was fenced");
        assertCopy("--until-offset 100", 100, "no log was fenced");
        assertCopy("--until-offset 33", 30, "the copy ends before offset 33");
        assertCopy("--until-time 1970-01-01T01:01:04+01:00", 65, "no log was fenced");
        assertContains(
                run(0, "remote restore URI DIR --until-offset 33 --json").out(),
                "\"name\":null,\"startOffset\":0,\"endOffset\":30,\"previousWriterFenced\":false}");
    }

    private void assertCopy(String option, int endOffset, String note) throws IOException {
        Map<Path, Integer> before = source().archiveContent();

        assertContains(run(0, "remote restore URI DIR " + option).out(), "endOffset=" + endOffset, note);

        run(0, "log verify DIR");
        try (Log log = Log.open(target())) {
            assertRecords(log, endOffset);
        }
        assertEquals(before, source().archiveContent());
        Files.move(target(), Files.createTempDirectory(root, "copy").resolve("log"));
    }

    @Test
    void shouldShowTheProgressOfALargeArchive() {
        try (Log log = Log.openShared(
                root.resolve("large"),
                LogConfig.builder().remote(root.resolve("missing").toString()).build())) {
            for (int i = 0; i < 32; i++) {
                log.append(new byte[512 << 10]);
            }
        }

        assertContains(run(0, "remote verify MISSING").err(), "checked 2 of 16 MiB", "checked 16 of 16 MiB");
        // A partial copy counts only its share of the archive.
        assertContains(
                run(0, "remote restore MISSING DIR --until-offset 20").err(),
                "downloaded 2 of 10 MiB",
                "downloaded 9 of 10 MiB");
    }

    @Test
    void shouldCreateNothingWhenItFails() {
        for (String line : List.of(
                "describe MISSING",
                "verify MISSING",
                "restore MISSING DIR",
                "restore MISSING DIR --copy",
                "restore MISSING DIR --name orders")) {
            assertFails(1, "remote " + line, "the location has no archive");
        }
        assertFails(1, "remote restore URI DIR --until-offset 101", "choose one from 0 to 100");
        assertFails(1, "remote restore URI DIR --until-time 1969-01-01T00:00:00Z", "choose a later time");
        assertFails(2, "remote restore URI DIR --until-offset -1", "0 or more");
        assertFails(2, "remote restore URI DIR --until-time yesterday", "must be a time such as");
        assertFails(2, "remote restore URI DIR --copy --until-offset 5", "only one of");
        assertFails(2, "remote restore URI DIR --copy --name orders", "cannot be used for a copy");
        assertFails(2, "remote restore URI DIR --name a/b", "--name must be");
        assertFails(2, "remote restore DIR other://bucket/orders", "must be a local directory");
        assertFails(2, "remote describe other://bucket/orders", "no object store supports");
        assertFails(2, "remote", "describe, verify, restore, reclaim or detach");

        assertFalse(Files.exists(root.resolve("missing")));
        assertFalse(Files.exists(target()));
    }

    @Test
    @Tag("slow")
    void shouldNeverShowCredentials() {
        // No store has this scheme, so nothing is contacted even if a check fails.
        for (String uri : List.of(
                "other://id:hunter2@bucket/orders",
                "other://id:a//b'^hunter2@bucket/",
                "other://bucket/orders?region=x&secretKey=hunter2")) {
            for (String line : List.of(
                    "remote describe %s",
                    "remote verify %s",
                    "remote restore %s DIR",
                    "remote restore %s",
                    "remote restore DIR %s",
                    "remote describe URI %s",
                    "remote describe --uri=%s",
                    "remote describe URI --json=%s",
                    "remote restore URI DIR --name %s",
                    "remote restore URI DIR --until-offset %s",
                    "remote restore URI DIR --until-time=%s",
                    "remote descibe %s",
                    "remote %s",
                    "remot describe %s",
                    "log restore %s DIR")) {
                for (String debug : List.of("", " --debug")) {
                    CommandRun run = run(2, line.replace("%s", uri) + debug);
                    assertFalse(run.describe().contains("hunter2"), line + ": " + run.describe());
                }
            }
            assertFalse(CommandRun.of("log", "verify", uri).describe().contains("hunter2"));
        }
        assertFails(2, "remote describe other://id:hunter2@bucket", "pass them in the environment");
    }
}
