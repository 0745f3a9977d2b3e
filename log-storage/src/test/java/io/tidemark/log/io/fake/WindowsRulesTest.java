package io.tidemark.log.io.fake;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.memory.NativeMemory;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The contract of the fake's Windows mode. On Windows the same cases run on the real disk, which must allow whatever
 * the fake allows. It may be more lenient, as Wine and recent versions of Windows are; such a case is skipped.
 */
class WindowsRulesTest {
    private static final int BYTES = 100;

    @TempDir
    private Path root;

    private FileSystem disk;
    private final List<Closeable> held = new ArrayList<>();

    /** A step of a case. Each case starts with the files {@code a/b/file} and {@code other}. */
    private interface Step {
        void run(WindowsRulesTest test) throws IOException;
    }

    /** What prevents an action. The action succeeds once all handles and mappings are closed. */
    private enum Conflict {
        TRUNCATE_MAPPED(WindowsRulesTest::map, test -> test.open(OpenMode.WRITE).truncate(1)),
        DELETE_MAPPED(WindowsRulesTest::map, test -> test.disk.delete(test.file())),
        REPLACE_MAPPED(WindowsRulesTest::map, WindowsRulesTest::replace),
        REPLACE_OPEN(test -> test.open(OpenMode.READ), WindowsRulesTest::replace),
        RENAME_DIRECTORY_OF_OPEN(test -> test.open(OpenMode.READ), WindowsRulesTest::renameDirectory),
        RENAME_DIRECTORY_OF_MAPPED(WindowsRulesTest::map, WindowsRulesTest::renameDirectory),
        RENAME_DIRECTORY_OF_LOCKED(
                test -> test.held.add(test.disk.lock(test.file())), WindowsRulesTest::renameDirectory),
        CREATE_DELETED_OPEN(WindowsRulesTest::deleteOpen, test -> test.open(OpenMode.CREATE_NEW)),
        DELETE_DIRECTORY_OF_DELETED_OPEN(WindowsRulesTest::deleteOpen, test -> test.disk.delete(test.path("a/b")));

        @SuppressWarnings("ImmutableEnumChecker")
        private final Step cause;

        @SuppressWarnings("ImmutableEnumChecker")
        private final Step action;

        Conflict(Step cause, Step action) {
            this.cause = cause;
            this.action = action;
        }
    }

    /** An action that always fails. */
    private enum Rejected {
        FSYNC_DIRECTORY,
        FSYNC_READ_ONLY_HANDLE,
        READ_ONLY_MAPPING_BEYOND_THE_END,
        REPLACE_DIRECTORY,
        CREATE_IN_OTHER_CASE,
        CREATE_DEVICE_NAME
    }

    /** An action that always succeeds. */
    private enum Allowed {
        RENAME_OPEN,
        RENAME_MAPPED,
        APPEND_TO_MAPPED,
        TRUNCATE_OPEN,
        READ_DELETED_OPEN,
        WRITABLE_MAPPING_BEYOND_THE_END,
        OPEN_IN_OTHER_CASE
    }

    @ParameterizedTest
    @EnumSource
    void shouldRejectAConflictUntilTheFileIsClosed(Conflict conflict) throws IOException {
        start(fake());
        conflict.cause.run(this);
        assertThrows(IOException.class, () -> conflict.action.run(this));
        closeAll();
        conflict.action.run(this);
    }

    @ParameterizedTest
    @EnumSource
    void shouldReject(Rejected action) throws IOException {
        start(fake());
        assertThrows(IOException.class, () -> run(action));
    }

    @ParameterizedTest
    @EnumSource
    void shouldAllow(Allowed action) throws IOException {
        start(fake());
        run(action);
    }

    @ParameterizedTest
    @EnumSource
    @EnabledOnOs(OS.WINDOWS)
    void shouldRejectAConflictOnTheRealDisk(Conflict conflict) throws IOException {
        start(new SystemFileSystem());
        conflict.cause.run(this);
        abortUnlessRejected(conflict.action, conflict);
        closeAll();
        conflict.action.run(this);
    }

    @ParameterizedTest
    @EnumSource
    @EnabledOnOs(OS.WINDOWS)
    void shouldRejectOnTheRealDisk(Rejected action) throws IOException {
        start(new SystemFileSystem());
        abortUnlessRejected(test -> run(action), action);
    }

    @ParameterizedTest
    @EnumSource
    @EnabledOnOs(OS.WINDOWS)
    void shouldAllowOnTheRealDisk(Allowed action) throws IOException {
        start(new SystemFileSystem());
        run(action);
    }

    private void abortUnlessRejected(Step action, Enum<?> name) {
        try {
            action.run(this);
        } catch (final IOException rejected) {
            return;
        }
        System.err.println("this system is more lenient than the fake: case=" + name);
        abort("this system allows " + name);
    }

    private void run(Rejected action) throws IOException {
        switch (action) {
            case FSYNC_DIRECTORY -> syncDirectory();
            case FSYNC_READ_ONLY_HANDLE -> open(OpenMode.READ).force();
            case READ_ONLY_MAPPING_BEYOND_THE_END -> map(BYTES + 1, false);
            case REPLACE_DIRECTORY -> {
                disk.createDirectories(path("c"));
                renameDirectory();
            }
            case CREATE_IN_OTHER_CASE -> held.add(disk.open(path("A/b/File"), OpenMode.CREATE_NEW));
            case CREATE_DEVICE_NAME -> disk.createDirectories(path("aux.events-0"));
        }
    }

    private void run(Allowed action) throws IOException {
        switch (action) {
            case RENAME_OPEN -> {
                final FileHandle file = open(OpenMode.WRITE);
                disk.rename(file(), path("renamed"));
                file.write(ByteBuffer.allocate(1), BYTES);
                assertEquals(BYTES + 1, disk.sizeOf(path("renamed")));
                open(OpenMode.CREATE_NEW);
            }
            case RENAME_MAPPED -> {
                map();
                disk.rename(file(), path("renamed"));
                assertFalse(disk.exists(file()));
            }
            case APPEND_TO_MAPPED -> {
                map();
                open(OpenMode.WRITE).write(ByteBuffer.allocate(1), BYTES);
                assertEquals(BYTES + 1, disk.sizeOf(file()));
            }
            case TRUNCATE_OPEN -> {
                final FileHandle reader = open(OpenMode.READ);
                open(OpenMode.WRITE).truncate(1);
                assertEquals(1, reader.size());
            }
            case READ_DELETED_OPEN -> {
                assertEquals(BYTES, deleteOpen().read(ByteBuffer.allocate(BYTES), 0));
                closeAll();
                assertEquals(List.of(), disk.list(path("a/b")));
            }
            case WRITABLE_MAPPING_BEYOND_THE_END -> {
                map(2 * BYTES, true);
                assertEquals(2 * BYTES, disk.sizeOf(file()));
            }
            case OPEN_IN_OTHER_CASE -> {
                disk.open(path("A/B/FILE"), OpenMode.CREATE).close();
                assertTrue(disk.isDirectory(path("A/B")));
                assertEquals(
                        "[file]",
                        disk.list(path("a/b")).stream()
                                .map(Path::getFileName)
                                .toList()
                                .toString());
            }
        }
    }

    private static FileSystem fake() {
        return new FaultyFileSystem(new MemoryFileSystem(4096)).enforceWindowsRules();
    }

    private void start(FileSystem fileSystem) throws IOException {
        disk = fileSystem;
        disk.createDirectories(path("a/b"));
        for (final Path path : List.of(file(), path("other"))) {
            try (FileHandle file = disk.open(path, OpenMode.CREATE_NEW)) {
                file.write(ByteBuffer.allocate(BYTES), 0);
            }
        }
    }

    @AfterEach
    void closeAll() throws IOException {
        for (final Closeable each : held) {
            each.close();
        }
        held.clear();
    }

    private Path path(String name) {
        return root.resolve(name);
    }

    private Path file() {
        return path("a/b/file");
    }

    private FileHandle open(OpenMode mode) throws IOException {
        final FileHandle file = disk.open(file(), mode);
        held.add(file);
        return file;
    }

    private void map() throws IOException {
        map(BYTES, false);
    }

    /** Leaves a mapping without a handle. On the real disk it calls the JDK, since Tidemark maps nothing there. */
    private void map(int size, boolean isWritable) throws IOException {
        if (disk instanceof FaultyFileSystem) {
            try (FileHandle file = disk.open(file(), isWritable ? OpenMode.WRITE : OpenMode.READ)) {
                held.add(file.map(size, isWritable)::release);
            }
            return;
        }
        try (FileChannel file = FileChannel.open(file(), READ, isWritable ? WRITE : READ)) {
            held.add(NativeMemory.map(file, isWritable ? MapMode.READ_WRITE : MapMode.READ_ONLY, size)::close);
        }
    }

    /** On the real disk it calls the JDK, since {@link SystemFileSystem} has a substitute. */
    private void syncDirectory() throws IOException {
        if (disk instanceof FaultyFileSystem) {
            disk.syncDirectory(root);
            return;
        }
        try (FileChannel directory = FileChannel.open(root)) {
            directory.force(true);
        }
    }

    private FileHandle deleteOpen() throws IOException {
        final FileHandle file = open(OpenMode.READ);
        assertTrue(disk.delete(file()));
        return file;
    }

    private void replace() throws IOException {
        disk.rename(path("other"), file());
    }

    private void renameDirectory() throws IOException {
        disk.rename(path("a"), path("c"));
    }
}
