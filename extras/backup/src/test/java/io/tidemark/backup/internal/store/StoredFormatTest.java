package io.tidemark.backup.internal.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.Gap;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;

/** Reads a backup that the first version of the format has written. Never write that file again. */
class StoredFormatTest extends OneBroker {
    @Test
    void shouldRestoreVersionOne() throws IOException {
        try (InputStream file = getClass().getResourceAsStream("/version-1.zip");
                ZipInputStream zip = new ZipInputStream(file)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                final Path path = store.directory.resolve(entry.getName());
                Files.createDirectories(path.getParent());
                Files.copy(zip, path);
            }
        }
        final BackupDescription backup = store.describe();

        store.restore().plan(cluster.client()).run();
        store.restore().topic("deleted").plan(cluster.client()).run();

        assertEquals(Duration.ofDays(30), backup.keep());
        assertEquals(List.of("metrics.*"), backup.excluded());
        assertEquals(
                List.of(new Gap(new TopicPartition("orders", 0), 2, 3, Gap.Cause.DELETED_BEFORE_COPY)), backup.gaps());
        assertEquals(List.of("# 3..9", "0@3 1003 k v3 []", "0@6 1006 k whole []"), cluster.dump("orders"));
        assertEquals(List.of("# 0..1", "0@0 1000 k v0 []"), cluster.dump("deleted"));
        assertEquals(
                Map.of("retention.ms", "-1"),
                cluster.admin().describeTopic("deleted").settings());
        assertEquals(4, cluster.committed("billing", "orders"));
    }

    @Test
    void shouldRejectALaterVersion() {
        final byte[] key = new RecordKey(-1, null).encode();
        key[0]++;

        final BackupException failure = assertThrows(BackupException.class, () -> RecordKey.decode(key, "/backup"));

        assertTrue(failure.getMessage().contains("use the release that wrote it"));
    }
}
