package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.LockHeldException;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A rejected open leaves the lock with its holder, and a failed open releases it. */
class DirectoryLockTest {
    @TempDir
    Path root;

    /** Prints whether another process holds the lock on a file. */
    static final class Probe {
        private Probe() {}

        public static void main(String[] args) throws IOException {
            try (FileChannel channel = FileChannel.open(Path.of(args[0]), StandardOpenOption.WRITE)) {
                System.out.println("held=" + (channel.tryLock() == null));
            }
        }
    }

    private boolean isHeld(Path file) throws Exception {
        try (ForkedJvm probe = ForkedJvm.start(root, Probe.class, List.of(file.toString()))) {
            return probe.awaitSuccess().contains("held=true");
        }
    }

    @Test
    @Tag("slow")
    void shouldKeepTheLockAfterRejectedOpens() throws Exception {
        final Path data = root.resolve("data");
        final Path lock = data.resolve(".lock");
        try (Log log = Log.open(data)) {
            final Path symlink = Files.createSymbolicLink(root.resolve("symlink"), data);
            final Path relative = Path.of("").toAbsolutePath().relativize(data);
            final Path hardLinked = Files.createDirectory(root.resolve("copy"));
            Files.createLink(hardLinked.resolve(".lock"), lock);
            for (final Path alias : List.of(data, symlink, relative, hardLinked)) {
                assertThrows(StorageException.class, () -> Log.open(alias));
                assertThrows(StorageException.class, () -> LogStore.openDryRun(alias));
            }
            lockInAnotherClassLoader(lock);
            System.gc();
            assertTrue(isHeld(lock));
            assertEquals(0, log.append(new byte[1]));
        }
        assertFalse(isHeld(lock));
    }

    private static void lockInAnotherClassLoader(Path lock) throws Exception {
        final URL[] classes = {
            SystemFileSystem.class.getProtectionDomain().getCodeSource().getLocation()
        };
        try (URLClassLoader loader = new URLClassLoader(classes, null)) {
            final Class<?> type = loader.loadClass(SystemFileSystem.class.getName());
            final Object other = type.getConstructor().newInstance();
            final Throwable rejected = assertThrows(
                    InvocationTargetException.class,
                    () -> type.getMethod("lock", Path.class).invoke(other, lock));
            assertInstanceOf(loader.loadClass(LockHeldException.class.getName()), rejected.getCause());
        }
    }

    @Test
    void shouldLeakNoDescriptorsWhenRejected() throws IOException {
        try (Log log = Log.open(root)) {
            final long before = descriptors();
            for (int i = 0; i < 1000; i++) {
                assertThrows(StorageException.class, () -> Log.open(root));
            }
            assertTrue(descriptors() < before + 500);
            assertFalse(log.isFailed());
        }
    }

    @Test
    @Tag("slow")
    void shouldLeakNoDescriptorsAfterFlushes() throws IOException {
        final long before = descriptors();
        for (int i = 0; i < 40; i++) {
            try (Log log = Log.open(root)) {
                log.flush(log.append(new byte[1]) + 1);
                log.append(new byte[1]);
            }
        }
        assertTrue(descriptors() < before + 30);
    }

    private static long descriptors() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
            return files.count();
        }
    }

    @Test
    void shouldReleaseTheLockWhenOpenThrowsAnError() {
        assertThrows(
                OutOfMemoryError.class,
                () -> LogStore.open(
                        root,
                        LogStoreConfig.defaults(),
                        new SystemFileSystem(),
                        () -> {
                            throw new OutOfMemoryError("injected");
                        },
                        SystemNanoClock.INSTANCE));
        assertDoesNotThrow(() -> Log.open(root).close());
    }
}
