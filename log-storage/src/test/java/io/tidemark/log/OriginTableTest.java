package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.origin.StoreView;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The verdict for each writer, state and action. The action leaves the log in the directory {@code data}. */
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "runs cp and tar, and needs inodes and ctimes")
class OriginTableTest {
    private static final SystemFileSystem DISK = new SystemFileSystem();
    private static final List<String> WRITERS = List.of("closed", "killed", "backup", "killed 0.4", "killed 0.3");

    @TempDir(factory = MemoryDisk.class)
    Path root;

    // The files of a killed log are those of a running one. Releases 0.1 and 0.2 wrote what 0.3 did.
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # action                                           | closed      killed    backup      0.4      0.3
            true                                               | ORIGINAL    ORIGINAL  CLOSED_COPY ORIGINAL ORIGINAL
            chown -R $(id -u):$(id -g) data                    | ORIGINAL    ORIGINAL  CLOSED_COPY ORIGINAL ORIGINAL
            chmod -R g+w data                                  | ORIGINAL    ORIGINAL  CLOSED_COPY ORIGINAL ORIGINAL
            find data -exec touch -d 2020-01-01 {} +           | ORIGINAL    ORIGINAL  CLOSED_COPY ORIGINAL ORIGINAL
            mv data x; mv x data                               | ORIGINAL    ORIGINAL  CLOSED_COPY ORIGINAL ORIGINAL
            cp -al data x; rm -r data; mv x data               | ORIGINAL    ORIGINAL  CLOSED_COPY ORIGINAL ORIGINAL
            cp -a data x; cp -a x/. data                       | ORIGINAL    ORIGINAL  CLOSED_COPY ORIGINAL ORIGINAL
            cp data/log-0/p*a x; mv x data/log-0/p*a           | ORIGINAL    ORIGINAL  CLOSED_COPY ORIGINAL ORIGINAL
            mv data x; mkdir data; mv x/log-0 data             | MOVED       MOVED     CLOSED_COPY MOVED    ORIGINAL
            mv data x; cp -r x data                            | CLOSED_COPY LIVE_COPY CLOSED_COPY ORIGINAL ORIGINAL
            mv data x; cp -a x data                            | CLOSED_COPY LIVE_COPY CLOSED_COPY ORIGINAL ORIGINAL
            mv data x; cp -a x data; cp -a x/. data            | CLOSED_COPY LIVE_COPY CLOSED_COPY ORIGINAL ORIGINAL
            mv data x; mkdir data; tar cC x . >t; tar xf t -C data | CLOSED_COPY LIVE_COPY CLOSED_COPY ORIGINAL ORIGINAL
            mv data/log-0 x; cp -r x data/log-0                | CLOSED_COPY LIVE_COPY CLOSED_COPY ORIGINAL ORIGINAL
            """)
    void shouldDecide(String action, String expected) throws Exception {
        final StringBuilder script = new StringBuilder();
        for (int i = 0; i < WRITERS.size(); i++) {
            write(WRITERS.get(i), root.resolve(i + "/data"));
            script.append("(cd " + i + "; " + action + ");");
        }
        Shell.run(root, script.toString());
        final List<String> verdicts = new ArrayList<>();
        for (int i = 0; i < WRITERS.size(); i++) {
            final Path data = root.resolve(i + "/data");
            final StoreView store = new StoreView(DISK, data);
            verdicts.add(LogOrigin.read(DISK, data.resolve("log-0"), store.about(new TopicPartition("log", 0)))
                    .kind()
                    .name());
            try (Log log = Log.open(data)) {
                assertEquals(10, log.logEndOffset(), WRITERS.get(i));
            }
        }
        assertEquals(List.of(expected.split(" +")), verdicts);
    }

    private static void write(String writer, Path data) throws IOException {
        final Path source = writer.equals("backup") ? data.resolveSibling("source") : data;
        final LogStoreConfig config = LogStoreConfig.builder().reserveBytes(0).build();
        try (Log log = Log.openShared(source, Unflushed.CONFIG, config)) {
            SmallLog.append(log, 1, "k");
        }
        final LogStore store = LogStore.open(source, config);
        final Log log = store.openShared("log", Unflushed.CONFIG);
        for (int i = 1; i < 10; i++) {
            SmallLog.append(log, 1, "k");
        }
        log.deleteRecordsBefore(1);
        log.flush();
        if (writer.equals("backup")) {
            log.backup(data);
        }
        if (writer.startsWith("killed")) {
            store.abandon();
        } else {
            store.close();
        }
        if (writer.contains("0.")) {
            makeLookLikeRelease04(data);
        }
        if (writer.endsWith("0.3")) {
            Files.delete(data.resolve("log-0/tidemark.bounds"));
        }
    }

    /** Keeps the lines of a sealed file that an earlier release knows. */
    static void keepLines(Path file, String pattern) throws IOException {
        final String text = Files.readAllLines(file).stream()
                .filter(line -> line.matches(pattern))
                .map(line -> line + "\n")
                .collect(Collectors.joining());
        Files.writeString(file, SmallFile.sealed(text));
    }

    static void makeLookLikeRelease04(Path data) throws IOException {
        keepLines(data.resolve("tidemark.properties"), "(?!manifests|crc32c).*");
        keepLines(data.resolve("log-0/tidemark.bounds"), "(version|flushed|logStart|positions|settings).*");
    }
}
