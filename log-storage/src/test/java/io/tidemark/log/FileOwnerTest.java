package io.tidemark.log;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Others get no rights, root leaves a log that its service can use, and an error names a file that is denied. */
@EnabledOnOs(OS.LINUX)
class FileOwnerTest {
    @TempDir
    Path root;

    private Path data;

    @BeforeEach
    void createLog() {
        data = root.resolve("data");
        append();
    }

    private void append() {
        try (Log log = Log.openShared(
                data, Unflushed.builder().segmentBytes(4096).batchBytesMax(512).build())) {
            for (int i = 0; i < 60; i++) {
                log.append(new byte[100]);
            }
            log.positions().commit("reader", log.logEndOffset());
        }
    }

    private void giveToService(String name) throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root can change the owner of a file");
        Shell.run(root, "chown -R 4242:4343 " + name + "; chmod -R u=rwX,g=rwX,o= " + name);
    }

    private static String accessOf(Path file) throws IOException {
        return Files.getAttribute(file, "unix:uid", NOFOLLOW_LINKS) + ":"
                + Files.getAttribute(file, "unix:gid", NOFOLLOW_LINKS) + " "
                + PosixFilePermissions.toString(Files.getPosixFilePermissions(file, NOFOLLOW_LINKS));
    }

    private static void assertOwnedByService(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (final Path file : files.toList()) {
                assertEquals(
                        Files.isDirectory(file) ? "4242:4343 rwxrwx---" : "4242:4343 rw-rw----",
                        accessOf(file),
                        file.toString());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "log-0/00000000000000000000.log",
                "log-0/partition.metadata",
                "meta.properties",
                "tidemark.properties",
                "tidemark.positions"
            })
    void shouldKeepTheOwnerInASalvage(String name) throws Exception {
        Files.writeString(data.resolve(name), "corrupt");
        Files.delete(LogFile.LOCK.in(data));
        giveToService("data");
        assertFalse(Log.salvage(data).isIntact());
        assertOwnedByService(data);
    }

    @Test
    void shouldKeepTheOwnerOfTheSegmentsInADirectoryWithTheStickyBit() throws Exception {
        giveToService("data");
        Shell.run(root, "chmod 1777 data");
        append();
        assertOwnedByService(data.resolve("log-0"));
    }

    @Test
    void shouldGiveOthersNoRightsAndKeepTheGroupOfAVolume() throws Exception {
        Shell.run(root, "mkdir -m 2775 volume");
        final Path volume = root.resolve("volume");
        Log.backup(data, volume.resolve("missing/backup"));
        data = volume;
        append();
        try (Stream<Path> files = Files.walk(volume)) {
            for (final Path file : files.toList()) {
                final int mode = (int) Files.getAttribute(file, "unix:mode");
                assertEquals(file.equals(volume) ? 0b101 : 0, mode & 0b111, file.toString());
                assertEquals(Files.isDirectory(file), (mode & 1 << 10) != 0, file.toString());
            }
        }
    }

    // Another account may be following this log, and must be able to read its next segment.
    @Test
    void shouldAddUsualFilesToALogThatOthersCanRead() throws Exception {
        Shell.run(root, "chmod -R o+rX data; touch usual");
        append();
        try (Stream<Path> files = Files.list(data.resolve("log-0"))) {
            final Path last = files.filter(file -> file.toString().endsWith(".log"))
                    .max(Path::compareTo)
                    .orElseThrow();
            assertEquals(accessOf(root.resolve("usual")), accessOf(last));
        }
    }

    @Test
    void shouldCreateDirectoriesWithoutPosixPermissions() throws IOException {
        try (FileSystem zip = FileSystems.newFileSystem(root.resolve("files.zip"), Map.of("create", "true"))) {
            final SystemFileSystem disk = new SystemFileSystem();
            disk.createDirectories(zip.getPath("/a/b"));
            assertTrue(disk.isDirectory(zip.getPath("/a/b")));
        }
    }

    @Test
    void shouldKeepTheOwnerOfALogAndOfItsBackup() throws Exception {
        final Path backup = root.resolve("backup");
        Log.backup(data, backup);
        giveToService("data backup");
        append();
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults());
                Log log = store.openShared("orders", Unflushed.CONFIG)) {
            log.append(new byte[10]);
        }
        Log.backup(data, backup);
        assertOwnedByService(data);
        assertOwnedByService(backup);
    }

    @Test
    void shouldKeepTwoOwnersApartWhenAnOpenLogIsBackedUp() throws Exception {
        final Path backup = root.resolve("backup");
        Log.backup(data, backup);
        giveToService("data");
        try (Log log = Log.openShared(data, Unflushed.CONFIG)) {
            log.backup(backup);
            log.append(new byte[10]);
            log.positions().commit("reader", log.logEndOffset());
        }
        assertOwnedByService(data);
        assertEquals(0, Files.getAttribute(backup.resolve("meta.properties"), "unix:uid"));
    }

    @Test
    void shouldChangeNoOtherFile() throws Exception {
        giveToService("data");
        final Path other = Files.writeString(data.resolve("notes"), "text");
        final Path secret = Files.writeString(root.resolve("secret"), "text");
        final List<String> before = List.of(accessOf(other), accessOf(secret));
        final Path link = Files.createSymbolicLink(data.resolve("tidemark.properties.tmp"), secret);

        final String error = assertThrows(StorageException.class, this::append).getMessage();
        assertTrue(error.contains("symbolic link in another user's log: file=" + link), error);
        Files.delete(link);
        append();
        assertEquals("text", Files.readString(secret));
        assertEquals(before, List.of(accessOf(other), accessOf(secret)));
    }

    @Test
    void shouldIgnoreAFileThatAnybodyCouldHaveCreated() throws Exception {
        giveToService("data/meta.properties");
        Shell.run(root, "mkdir -m 1777 tmp; cp -a data/meta.properties tmp");
        Log.backup(data, root.resolve("tmp/backup"));
        assertEquals(0, Files.getAttribute(root.resolve("tmp/backup/meta.properties"), "unix:uid"));
    }

    @ParameterizedTest
    @ValueSource(strings = {".lock", "tidemark.properties"})
    void shouldIgnoreAnotherProgramsFileAboveTheLog(String name) throws Exception {
        Shell.run(root, "mkdir app; touch app/" + name);
        giveToService("app/" + name);
        final Path backup = root.resolve("app/backup");
        Log.backup(data, backup);
        for (final String file : List.of("", ".lock", "meta.properties", "log-0")) {
            assertEquals(accessOf(data.resolve(file)), accessOf(backup.resolve(file)), file);
        }
    }

    @Test
    void shouldNotWriteToASegmentThatIsALink() throws Exception {
        giveToService("data");
        Shell.run(root, "last=$(ls data/log-0/*.log | tail -n 1); mv $last other; ln -s $PWD/other $last");
        final byte[] before = Files.readAllBytes(root.resolve("other"));

        final String error = assertThrows(StorageException.class, this::append).getMessage();
        assertTrue(error.contains("symbolic link in another user's log"), error);
        assertArrayEquals(before, Files.readAllBytes(root.resolve("other")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"tidemark.properties.tmp", ".log"})
    void shouldNameTheFileAndItsOwnerWhenAccessIsDenied(String ending) throws IOException {
        final ForwardingFileSystem disk = new ForwardingFileSystem(new SystemFileSystem()) {
            @Override
            public FileHandle open(Path path, OpenMode mode) throws IOException {
                if (mode != OpenMode.READ && path.toString().endsWith(ending)) {
                    throw new AccessDeniedException(path.toString());
                }
                return super.open(path, mode);
            }
        };
        final String error = assertThrows(StorageException.class, () -> {
                    try (LogStore store = LogStore.open(
                                    data,
                                    LogStoreConfig.defaults(),
                                    disk,
                                    SystemEpochClock.INSTANCE,
                                    SystemNanoClock.INSTANCE);
                            Log log = store.openShared("log", Unflushed.CONFIG)) {
                        log.append(new byte[10]);
                        log.flush();
                    }
                })
                .getMessage();
        assertTrue(error.contains("permission denied: file=" + data), error);
        assertTrue(error.contains("owner=" + Files.getOwner(data).getName()), error);
        assertFalse(error.contains("check the disk"), error);
    }
}
