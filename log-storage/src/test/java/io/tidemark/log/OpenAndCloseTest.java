package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What opening and closing a standalone log reads and makes durable. */
class OpenAndCloseTest {
    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem disk = new FaultyFileSystem();

    private Log open(Path directory) {
        return StandaloneLogs.open(
                LogStore.open(directory, LogStoreConfig.defaults(), disk, time.epochClock(), time.nanoClock()),
                Unflushed.builder().segmentBytes(64 << 20).build(),
                false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepANewDirectoryThroughAPowerFailure(boolean isMadeByApplication) throws IOException {
        final Path source = Files.createDirectory(root.resolve("source"));
        final String name = isMadeByApplication ? "orders" : "tenants/7/orders";
        if (isMadeByApplication) {
            disk.createDirectories(source.resolve(name));
        }
        try (Log log = open(source.resolve(name))) {
            log.append(new byte[10]);
            log.flush();
            PowerFailures.writeDurableImage(disk, source, root.resolve("image"));
        }
        try (Log log = Log.open(root.resolve("image").resolve(name))) {
            assertEquals(1, log.logEndOffset());
        }
    }

    @Test
    void shouldOpenBelowAParentThatCannotBeFsynced() throws IOException {
        disk.failAll(Call.SYNC_DIRECTORY, root::equals, new AccessDeniedException("not readable"));
        try (Log log = open(root.resolve("new"))) {
            assertEquals(0, log.append(new byte[1]));
        }
        disk.heal();
        disk.failAll(Call.SYNC_DIRECTORY, root::equals, new IOException("Invalid argument"));
        try (Log log = open(Files.createDirectory(root.resolve("mounted")))) {
            assertEquals(0, log.append(new byte[1]));
        }
        assertThrows(StorageException.class, () -> open(root.resolve("not-durable")));
    }

    @Test
    @Tag("slow")
    void shouldReopenALargeLogWithoutReadingItsIndexes() {
        final Path directory = root.resolve("orders");
        final int count = 8_000;
        try (Log log = open(directory)) {
            for (int i = 0; i < count; i++) {
                log.append(new byte[5_000]);
            }
        }
        for (int appended = 0; appended < 2; appended++) {
            final long before = disk.readBytes();
            try (Log log = open(directory)) {
                assertEquals(count + appended, log.append(new byte[1]));
            }
            assertTrue(disk.readBytes() - before < 8_000, "readBytes=" + (disk.readBytes() - before));
        }
        try (Log log = open(directory)) {
            assertEquals(2, log.core().view().segmentCount());
            assertEquals(
                    List.of(7_999L, 8_000L, 8_001L),
                    log.read(count - 1, 10).stream().map(LogRecord::offset).toList());
        }
        assertEquals(List.of(), Log.verify(directory).problems());
    }

    @Test
    void shouldCreateAndCloseALogWithFewFsyncs() {
        try (Log log = open(root.resolve("orders"))) {
            log.append(new byte[10]);
        }
        final long fsyncs = disk.calls(Call.FORCE) + disk.calls(Call.SYNC_DIRECTORY);
        assertTrue(fsyncs <= 19, "fsyncs=" + fsyncs);
    }
}
