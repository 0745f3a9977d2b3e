package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** F05: a killed broker's directory on a real file system is a copy only if its files were replaced. */
@EnabledOnOs(OS.LINUX)
class ReplacedFilesTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @TempDir
    Path data;

    @BeforeEach
    void kill() {
        final LogStore store = LogStore.open(data, LogStoreConfig.defaults());
        store.life().bind("cluster-a", 2);
        store.life().beginIncarnation(5);
        TestBatches.append(
                store.openLog(
                        ORDERS,
                        new UUID(1, 2),
                        LogConfig.builder()
                                .segmentBytes(4096)
                                .batchBytesMax(1024)
                                .build()),
                1,
                "a");
        store.abandon();
    }

    @Test
    void shouldNotMistakeAKillForARestore() {
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            store.life().beginIncarnation(6);
            assertEquals(0, store.life().copiedAt());
        }
    }

    // Like rsync, which leaves the unchanged identity file alone and sets the directory's mtime back.
    @Test
    void shouldRememberARestoreOfOnlyTheChangedFiles() throws IOException {
        final Path logDir = data.resolve(ORDERS.toString());
        // File times have a coarse clock.
        while (changedMs(logDir) <= changedMs(data.resolve("meta.properties"))
                || Files.getLastModifiedTime(logDir).toMillis() > 0) {
            Files.setLastModifiedTime(logDir, FileTime.fromMillis(0));
        }

        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            assertTrue(store.life().mayBeCopy());
            assertEquals(6, store.life().beginIncarnation(6));
            assertEquals(6, store.life().copiedAt());
        }
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            assertEquals(6, store.life().beginIncarnation(7));
            assertEquals(6, store.life().copiedAt());
        }
    }

    private static long changedMs(Path path) throws IOException {
        return ((FileTime) Files.getAttribute(path, "unix:ctime")).toMillis();
    }
}
