package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.RemoteStatus;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the commands of the guide to backups. */
class LogBackupCommandTest {
    @TempDir
    Path root = Path.of("");

    private List<String> guide = List.of();

    @BeforeEach
    void readGuide() throws IOException {
        guide = Files.readAllLines(Path.of("../../docs/guide/log-backup.md")).stream()
                .map(line -> line.replaceAll(" +#.*", ""))
                .toList();
    }

    private CommandRun run(int exitCode, String line) {
        CommandRun run = CommandRun.of(Stream.of(line.split(" "))
                .map(word -> Character.isUpperCase(word.charAt(0))
                        ? root.resolve(word).toString()
                        : word)
                .toArray(String[]::new));
        assertEquals(exitCode, run.exitCode(), run.describe());
        return run;
    }

    private CommandRun follow(String line) {
        assertTrue(guide.contains("tidemark " + line), line);
        return run(0, line);
    }

    @Test
    void shouldBackUpARunningLogAndRestoreIt() throws IOException {
        try (Log log = Log.open(root.resolve("DIR"))) {
            log.append("two pears".getBytes(UTF_8));
            log.append("three plums".getBytes(UTF_8));
            CommandRun first = follow("log backup DIR BACKUP");
            assertTrue(guide.contains(first.out().strip()), first.describe());
            assertEquals(
                    List.of("{\"log\":\"log-0\",\"startOffset\":0,\"endOffset\":2,\"sizeBytes\":156,"
                            + "\"copiedBytes\":0,\"archive\":null,\"archiveStartOffset\":0}"),
                    run(0, "log backup DIR BACKUP --json").outLines());
        }
        assertEquals("", follow("log verify BACKUP").out());

        assertTrue(run(1, "log backup BACKUP DIR").err().contains("neither an empty directory nor a backup"));
        Files.move(root.resolve("DIR"), root.resolve("old"));
        follow("log backup BACKUP DIR");
        try (Log log = Log.open(root.resolve("DIR"))) {
            assertEquals("three plums", new String(log.read(1, 1).get(0).value(), UTF_8));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "log", "orders"})
    @Tag("slow")
    void shouldPrintTheStepThatLetsARestoredLogUpload(String name) throws Exception {
        withArchivedLog(name, log -> log.append(new byte[1]));
        String step = follow("log backup DIR BACKUP").out().split("'", -1)[1];
        assertTrue(run(0, "log backup DIR BACKUP --json").out().contains("\"afterRestore\":\"" + step + "\""));
        Files.move(root.resolve("DIR"), root.resolve("old"));
        assertTrue(follow("log backup BACKUP DIR").out().contains(step));
        withArchivedLog(name, log -> {
            assertEquals(RemoteStatus.State.FENCED, log.remoteStatus().state());
            assertFalse(log.remoteStatus().isHealthy());
            log.append(new byte[1]);
            assertEquals(1, log.remoteStatus().lagOffsets());
        });

        run(0, step.substring("tidemark ".length()));
        withArchivedLog(name, log -> {
            assertEquals(2, assertDoesNotThrow(() -> log.upload(TestDeadline.DEADLINE)));
            assertTrue(log.remoteStatus().isHealthy());
        });
    }

    /** An empty name selects the standalone log. */
    private void withArchivedLog(String name, Consumer<Log> action) {
        Path dir = root.resolve("DIR");
        LogConfig config =
                LogConfig.builder().remote(root.resolve("archive").toString()).build();
        try (LogStore store = name.isEmpty() ? null : LogStore.open(dir, LogStoreConfig.defaults());
                Log log = store == null ? Log.openShared(dir, config) : store.openShared(name, config)) {
            action.accept(log);
        }
    }

    @Test
    @Tag("slow")
    void shouldRestoreOneNamedLog() throws IOException {
        Path orders = root.resolve("STORE/orders-0");
        try (LogStore store = LogStore.open(root.resolve("STORE"), LogStoreConfig.defaults())) {
            List<Log> logs = Stream.of("orders", "mails")
                    .map(name -> store.openShared(name, LogConfig.defaults()))
                    .toList();
            for (int i = 1; i <= 6; i++) {
                for (Log log : logs) {
                    log.append(new byte[10]);
                    log.positions().commit("relay", i);
                    log.deleteRecordsBefore(i - 1);
                }
                if (i == 3) {
                    assertEquals(
                            1,
                            follow("log backup STORE/orders-0 BACKUP")
                                    .outLines()
                                    .size());
                }
            }
        }
        Files.move(orders, root.resolve("orders-0.old"));
        Files.createDirectory(orders);
        try (Stream<Path> files = Files.list(root.resolve("BACKUP/orders-0"))) {
            for (Path file : files.toList()) {
                Files.copy(file, orders.resolve(file.getFileName()));
            }
        }
        try (LogStore store = LogStore.open(root.resolve("STORE"), LogStoreConfig.defaults())) {
            Log log = store.openShared("orders", LogConfig.defaults());
            assertEquals("orders-0[2, 3)", log.toString());
            assertEquals(Map.of("relay", 3L), log.positions().all());
            assertEquals(
                    "mails-0[5, 6)",
                    store.openShared("mails", LogConfig.defaults()).toString());
        }
        assertEquals(2, run(0, "log backup STORE BACKUP").outLines().size());
    }
}
