package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The generations of a backup that {@code cp -al} has made stay as they are. */
@EnabledOnOs(OS.LINUX)
class LinkedBackupTest {
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(1024).batchBytesMax(512).build();

    @TempDir
    Path root;

    /** The log has 20 records in segments of 6. */
    @BeforeEach
    void backUp() {
        append("data", 20);
        Log.backup(root.resolve("data"), root.resolve("latest"));
    }

    private void append(String name, int records) {
        try (Log log = Log.openSingleWriter(root.resolve(name), CONFIG)) {
            for (int i = 0; i < records; i++) {
                log.append(new byte[90]);
            }
            log.positions().commit("reader", log.logEndOffset());
        }
    }

    private Path segment(String name, long base) {
        return root.resolve(name).resolve("log-0").resolve(LogFile.SEGMENT.nameAt(base));
    }

    private Map<Path, String> contentOf(String name) throws IOException {
        final Map<Path, String> content = new TreeMap<>();
        try (Stream<Path> files = Files.walk(root.resolve(name))) {
            for (final Path file : files.filter(Files::isRegularFile).toList()) {
                content.put(file, Files.getLastModifiedTime(file) + " " + Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return content;
    }

    private void assertUpdateLeavesGeneration(long endOffset) throws Exception {
        Shell.run(root, "cp -al latest monday");
        final Map<Path, String> before = contentOf("monday");
        Log.backup(root.resolve("data"), root.resolve("latest"));
        assertEquals(before, contentOf("monday"));
        try (Log log = Log.open(root.resolve("latest"))) {
            assertEquals(endOffset, log.read(0, 100).size());
        }
        assertEquals(before, contentOf("monday"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30})
    void shouldCopyOnlyTheSegmentThatGrows(int records) throws Exception {
        append("data", records);
        assertUpdateLeavesGeneration(20 + records);
        assertEquals(inodeOf(segment("monday", 12)), inodeOf(segment("latest", 12)));
        assertNotEquals(inodeOf(segment("monday", 18)), inodeOf(segment("latest", 18)));
    }

    private static long inodeOf(Path file) {
        return new SystemFileSystem().inode(file);
    }

    @Test
    void shouldContinueInPlaceWithoutLinks() {
        final long inode = inodeOf(segment("latest", 18));
        append("data", 1);
        Log.backup(root.resolve("data"), root.resolve("latest"));
        assertEquals(inode, inodeOf(segment("latest", 18)));
    }

    @Test
    void shouldKeepTheTimesOfTheGeneration() throws Exception {
        for (final long base : new long[] {6, 18}) {
            Files.setLastModifiedTime(segment("latest", base), FileTime.fromMillis(1000));
        }
        assertUpdateLeavesGeneration(20);
    }

    @Test
    void shouldKeepWhatAKilledRunHasLeft() throws Exception {
        final Path last = segment("latest", 18);
        new TruncationMarker(20, (int) Files.size(last))
                .write(new SystemFileSystem(), last.resolveSibling(LogFile.TRUNCATED.nameAt(18)));
        Files.write(last, new byte[50], StandardOpenOption.APPEND);
        Files.writeString(root.resolve("latest/tidemark.positions.tmp"), "torn");
        Files.writeString(root.resolve("latest/meta.properties.tmp"), "torn");
        append("data", 1);
        assertUpdateLeavesGeneration(21);
    }

    @Test
    void shouldKeepTheOthersWhenAGenerationIsOpened() throws Exception {
        Shell.run(root, "cp -al latest monday");
        final Map<Path, String> before = contentOf("latest");
        append("monday", 2);
        try (Log log = Log.openSingleWriter(root.resolve("monday"), CONFIG)) {
            log.truncateTo(8);
            log.append(new byte[90]);
        }
        assertEquals(before, contentOf("latest"));
        try (Log log = Log.open(root.resolve("monday"))) {
            assertEquals(9, log.read(0, 100).size());
        }
    }
}
