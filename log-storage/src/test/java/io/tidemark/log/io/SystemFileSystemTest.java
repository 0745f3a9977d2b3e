package io.tidemark.log.io;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the real file system under interrupts, short I/O and replaced files. */
class SystemFileSystemTest {
    private final FileSystem fileSystem = new SystemFileSystem();

    @TempDir
    Path directory;

    private static ByteBuffer bytes(int... values) {
        final ByteBuffer bytes = ByteBuffer.allocate(values.length);
        for (final int value : values) {
            bytes.put((byte) value);
        }
        return bytes.flip();
    }

    private static byte[] read(FileHandle file, int count) throws IOException {
        final ByteBuffer target = ByteBuffer.allocate(count);
        assertEquals(count, file.read(target, 0));
        return target.array();
    }

    // ST-31: an interrupted call completes, keeps the flag, and closes no other thread's file.
    @Test
    void shouldServeAnInterruptedCaller() throws IOException {
        try (FileHandle file = fileSystem.open(directory.resolve("file"), OpenMode.CREATE)) {
            Thread.currentThread().interrupt();
            file.write(bytes(1, 2, 3), 0);
            assertTrue(Thread.currentThread().isInterrupted());
            assertArrayEquals(new byte[] {1, 2, 3}, read(file, 3));
            assertTrue(Thread.currentThread().isInterrupted());
            file.force();
            file.truncate(2);
            assertEquals(2, file.size());
            final MappedFile mapping = file.map(2, true);
            assertEquals(2, mapping.contents().getByte(1));
            mapping.release();
            assertTrue(Thread.interrupted());
            assertArrayEquals(new byte[] {1, 2}, read(file, 2));
        }
    }

    // ST-31: interrupts arrive during another thread's call.
    @Test
    @Tag("slow")
    void shouldSurviveInterruptsInTheMiddleOfCalls() throws Exception {
        final byte[] content = new byte[1 << 20];
        for (int i = 0; i < content.length; i++) {
            content[i] = (byte) (i * 31);
        }
        try (FileHandle file = fileSystem.open(directory.resolve("file"), OpenMode.CREATE)) {
            file.write(ByteBuffer.wrap(content), 0);
            final AtomicBoolean isOver = new AtomicBoolean();
            final AtomicReference<Throwable> failure = new AtomicReference<>();
            final Thread victim = new Thread(() -> {
                try {
                    while (!isOver.get()) {
                        assertArrayEquals(content, read(file, content.length));
                        file.write(ByteBuffer.wrap(content, 4096, 8192), 4096);
                        Thread.interrupted();
                    }
                } catch (final Throwable e) {
                    failure.set(e);
                }
            });
            victim.start();
            for (int i = 0; i < 300 && failure.get() == null; i++) {
                victim.interrupt();
                assertArrayEquals(content, read(file, content.length));
            }
            isOver.set(true);
            victim.join();
            assertEquals(null, failure.get());
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldLeakNoMappingUnderRepeatedInterrupts() throws Exception {
        final Path path = directory.toRealPath().resolve("mapped");
        try (FileHandle file = fileSystem.open(path, OpenMode.CREATE)) {
            final FutureTask<Void> mapping = new FutureTask<>(() -> {
                for (int i = 1; i <= 1000; i++) {
                    file.map(i * 4096, true).release();
                }
                return null;
            });
            final Thread caller = new Thread(mapping);
            caller.start();
            while (caller.isAlive()) {
                caller.interrupt();
                LockSupport.parkNanos(20_000);
            }
            mapping.get();
        }
        assertEquals(
                List.of(),
                Files.readAllLines(Path.of("/proc/self/maps")).stream()
                        .filter(line -> line.contains(path.toString()))
                        .toList());
    }

    // F17: short reads and writes are continued, up to the end of the file.
    @Test
    void shouldContinueUntilAllIsWrittenAndRead() throws IOException {
        for (long seed = 1; seed <= 20; seed++) {
            final SplittableRandom random = new SplittableRandom(seed);
            final byte[] content = new byte[1 + random.nextInt(3000)];
            random.nextBytes(content);
            final Path path = directory.resolve("short-" + seed);
            final FileChannel channel = FileChannel.open(
                    path, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE);
            try (FileHandle file = new ChannelHandle(path, OpenMode.WRITE, new ShortChannel(channel, random))) {
                file.write(ByteBuffer.wrap(content), 5);
                final ByteBuffer target = ByteBuffer.allocate(content.length + 100);
                assertEquals(content.length, file.read(target, 5), "seed=" + seed);
                assertArrayEquals(content, Arrays.copyOf(target.array(), content.length), "seed=" + seed);
            }
        }
    }

    @Test
    void shouldNotOpenAClosedFileAgain() throws IOException {
        final FileHandle file = fileSystem.open(directory.resolve("file"), OpenMode.CREATE);
        file.close();
        file.close();
        assertThrows(ClosedChannelException.class, () -> file.write(bytes(1), 0));
        assertThrows(ClosedChannelException.class, () -> file.read(ByteBuffer.allocate(1), 0));
    }

    // Reopening detects that the file was replaced.
    @Test
    void shouldNotTakeAnotherFileForTheOneThatWasOpen() throws IOException {
        final Path path = directory.resolve("file");
        try (FileHandle file = fileSystem.open(path, OpenMode.CREATE)) {
            file.write(bytes(1), 0);
            fileSystem.rename(path, directory.resolve("renamed"));
            Files.write(path, new byte[] {9});
            assertArrayEquals(new byte[] {1}, read(file, 1));
            Thread.currentThread().interrupt();
            assertArrayEquals(new byte[] {1}, read(file, 1));
            assertTrue(Thread.interrupted());
        }
    }
}
