package io.tidemark.log.io.fake;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.NoSpaceException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The parts of the fake's Windows mode that no real disk can confirm in a test: power failures and free space. */
class WindowsDiskTest {
    private static final Path DATA = Path.of("/data").toAbsolutePath();

    private final MemoryFileSystem files = new MemoryFileSystem(4096);
    private final FaultyFileSystem disk = new FaultyFileSystem(files).enforceWindowsRules();
    private int images;

    @BeforeEach
    void createDirectories() throws IOException {
        files.createDirectories(DATA.resolve("x"));
        files.createDirectories(DATA.resolve("y"));
    }

    @Test
    void shouldKeepAPrefixOfTheChangesOfAllDirectories() throws IOException {
        create("x/a");
        create("y/b");
        disk.rename(DATA.resolve("x/a"), DATA.resolve("y/a"));
        disk.delete(DATA.resolve("y/b"));
        assertEquals(Set.of("", "x/a ", "x/a y/b ", "y/a y/b ", "y/a "), outcomes());
    }

    @Test
    void shouldCommitTheJournalUpToTheLastChangeOfAFlushedFile() throws IOException {
        create("x/a");
        create("y/b");
        create("x/c");
        writeAndForce("y/b", 0);
        assertEquals(Set.of("x/a y/b ", "x/a x/c y/b "), outcomes());
        writeAndForce("y/b", 1);
        assertEquals(Set.of("x/a x/c y/b "), outcomes());
    }

    @Test
    void shouldNotCommitARenameWithAnOverwrite() throws IOException {
        create("x/a");
        create("y/b");
        writeAndForce("y/b", 1);
        disk.rename(DATA.resolve("x/a"), DATA.resolve("x/c"));
        writeAndForce("y/b", 1);
        assertEquals(Set.of("x/a y/b ", "x/c y/b "), outcomes());
        disk.setLastModifiedMs(DATA.resolve("y/b"), 1);
        writeAndForce("y/b", 0);
        assertEquals(Set.of("x/c y/b "), outcomes());
    }

    @Test
    void shouldCommitARenameWithTheRenamedFile() throws IOException {
        create("x/a");
        create("y/b");
        disk.rename(DATA.resolve("x/a"), DATA.resolve("x/c"));
        writeAndForce("x/c", 0);
        assertEquals(Set.of("x/c y/b "), outcomes());
    }

    @Test
    void shouldDeleteAnOpenFileWhenItIsClosed() throws IOException {
        final Path path = DATA.resolve("x/a");
        final FileHandle file = disk.open(path, OpenMode.CREATE);
        disk.delete(path);
        writeAndForce("y/b", 1);
        assertFalse(disk.exists(path));
        assertEquals(List.of(path), disk.list(DATA.resolve("x")));
        assertEquals(Set.of("x/a y/b "), outcomes());
        file.close();
        writeAndForce("y/b", 2);
        assertEquals(Set.of("y/b "), outcomes());
    }

    @Test
    void shouldNotFlushAMappingWithItsFile() throws IOException {
        final Path image = DATA.resolveSibling("image");
        try (FileHandle file = disk.open(DATA.resolve("a"), OpenMode.CREATE)) {
            final MappedFile mapping = file.map(1024, true);
            mapping.contents().putByte(0, (byte) 1);
            file.write(ByteBuffer.wrap(new byte[] {2}), 512);
            file.force();
            disk.writeDurableImage(DATA, image);
            mapping.release();
        }
        final ByteBuffer durable = ByteBuffer.allocate(1024);
        files.open(image.resolve("a"), OpenMode.READ).read(durable, 0);
        assertEquals(0, durable.get(0));
        assertEquals(2, durable.get(512));
    }

    @Test
    void shouldAllocateTheSpaceOfAMapping() throws IOException {
        disk.usableBytes(1000);
        try (FileHandle file = disk.open(DATA.resolve("a"), OpenMode.CREATE)) {
            assertThrows(NoSpaceException.class, () -> file.map(1001, true));
            file.map(1000, true).release();
        }
        assertEquals(0, disk.usableBytes(DATA));
    }

    @Test
    void shouldIdentifyNeitherTheBootNorTheMount() {
        assertEquals("", disk.bootId());
        assertEquals("", disk.mountId(DATA));
    }

    private void create(String name) throws IOException {
        disk.open(DATA.resolve(name), OpenMode.CREATE_NEW).close();
    }

    private void writeAndForce(String name, int bytes) throws IOException {
        try (FileHandle file = disk.open(DATA.resolve(name), OpenMode.CREATE)) {
            file.write(ByteBuffer.allocate(bytes), 0);
            file.force();
        }
    }

    /** Returns the distinct lists of files that power failures leave. */
    private Set<String> outcomes() throws IOException {
        final Set<String> outcomes = new HashSet<>();
        for (int seed = 0; seed < 50; seed++) {
            final Path image = DATA.resolveSibling("image-" + images++);
            disk.writePowerFailureImage(DATA, image, seed);
            final StringBuilder names = new StringBuilder();
            for (final Path directory : files.list(image)) {
                for (final Path file : files.list(directory)) {
                    names.append(directory.getFileName() + "/" + file.getFileName() + " ");
                }
            }
            outcomes.add(names.toString());
        }
        return outcomes;
    }
}
