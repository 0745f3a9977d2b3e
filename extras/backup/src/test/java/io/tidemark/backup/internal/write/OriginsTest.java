package io.tidemark.backup.internal.write;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.Origin;
import io.tidemark.backup.internal.store.Origins;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The format of an origin, and the life of its object. */
class OriginsTest {
    private static final Origin ORIGIN = new Origin(
            3_000,
            new Origin.Source("p", 6, 1_500, 77),
            List.of(new Origin.Ancestor("p", 7, 2_000), new Origin.Ancestor("o", 3, 1_000)),
            List.of(new Origin.Ancestor("d", -1, 0)),
            new Origin.Since(5, 4_000));
    private static final String BODY = """
            restored 3000
            source p 6 1500 77
            ancestor p 7 2000 0
            ancestor o 3 1000 0
            passed d -1 0 0
            since 5 4000
            """;

    @TempDir
    Path directory;

    private static byte[] sealed(String text) {
        final CRC32C crc = new CRC32C();
        crc.update(text.getBytes(UTF_8));
        return (text + "crc32c " + Long.toHexString(crc.getValue()) + "\n").getBytes(UTF_8);
    }

    @Test
    void shouldKeepItsFormatAndIgnoreUnknownLines() throws IOException {
        assertEquals(new String(sealed("version 1\n" + BODY), UTF_8), new String(ORIGIN.encode(), UTF_8));
        assertEquals(ORIGIN, Origin.decode(sealed("version 1\n" + BODY + "later field\n")));
    }

    @Test
    void shouldRejectAnotherVersionAndEachTruncation() {
        final byte[] bytes = ORIGIN.encode();
        for (int length = 0; length < bytes.length; length++) {
            final byte[] part = Arrays.copyOf(bytes, length);
            assertThrows(IOException.class, () -> Origin.decode(part));
        }
        assertThrows(IOException.class, () -> Origin.decode(sealed("version 2\n" + BODY)));
        assertThrows(IOException.class, () -> Origin.decode(sealed("version 1\nancestor p\n")));
    }

    @Test
    void shouldKeepTheWritersPointIfARestoreIsRepeated() throws IOException {
        try (BackupStore store = BackupStore.open(directory.toString())) {
            final Origins origins = new Origins(store);
            origins.put("q", ORIGIN);

            origins.add("q", ORIGIN.endedAt(9_000));

            assertEquals(ORIGIN, origins.read("q"));
        }
    }

    @Test
    void shouldDeleteTheOldestOriginsOfDrills() throws IOException {
        final Path clusters = Files.createDirectory(directory.resolve("clusters"));
        Files.write(clusters.resolve("q.origin"), ORIGIN.endedAt(0).encode());
        Files.writeString(clusters.resolve("q"), "q");
        try (BackupStore store = BackupStore.open(directory.toString())) {
            final Origins origins = new Origins(store);
            for (int drill = 1; drill <= Origins.UNUSED_MAX + 1; drill++) {
                origins.trim();
                assertEquals(drill, store.listing().origins().size());
                Files.write(
                        clusters.resolve("d" + drill + ".origin"),
                        ORIGIN.endedAt(drill).encode());
            }

            origins.trim();

            assertNull(origins.read("d1"));
            assertNotNull(origins.read("d" + Origins.UNUSED_MAX));
            assertNotNull(origins.read("q"));
        }
    }

    @Test
    void shouldWriteBothObjectsAgainEachDay() throws IOException {
        final AtomicLong nowMs = new AtomicLong(System.currentTimeMillis());
        final FileTime old = FileTime.fromMillis(1_000_000);
        try (BackupStore store = BackupStore.open(directory.toString())) {
            new Origins(store).put("q", ORIGIN);
            final Registration registration = new Registration(store, "q", nowMs::get);
            registration.beforeCut();
            final List<Path> files = List.of(directory.resolve("clusters/q"), directory.resolve("clusters/q.origin"));
            for (Path file : files) {
                Files.setLastModifiedTime(file, old);
            }

            registration.beforeCut();
            assertEquals(old, Files.getLastModifiedTime(files.get(0)));
            nowMs.addAndGet(Duration.ofDays(1).toMillis());
            registration.beforeCut();

            for (Path file : files) {
                assertTrue(Files.getLastModifiedTime(file).compareTo(old) > 0, file::toString);
            }
        }
    }
}
