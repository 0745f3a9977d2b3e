package io.tidemark.log.memory;

import static io.tidemark.testing.TestDeadline.await;
import static java.nio.channels.FileChannel.MapMode.READ_ONLY;
import static java.nio.channels.FileChannel.MapMode.READ_WRITE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Covers the way of releasing that this JVM has: a cleaner, or arenas on JDK 25 without the flag. */
@EnabledOnOs(OS.LINUX)
class NativeMemoryTest {
    private static final int MIB = 1 << 20;

    @TempDir
    Path directory;

    private NativeMemory map(String name, FileChannel.MapMode mode, int size) throws IOException {
        try (FileChannel file = FileChannel.open(directory.resolve(name), CREATE, READ, WRITE)) {
            return NativeMemory.map(file, mode, size);
        }
    }

    private boolean isMapped(String name) {
        try {
            return Files.readString(Path.of("/proc/self/maps"), StandardCharsets.ISO_8859_1)
                    .contains(directory.resolve(name).toString());
        } catch (final IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void collectUntilUnmapped(String name) {
        await(name + " is unmapped", () -> {
            System.gc();
            return !isMapped(name);
        });
    }

    private static long directBytes() {
        return NativeMemory.uncountedBytes()
                + ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                        .filter(pool -> pool.getName().equals("direct"))
                        .mapToLong(BufferPoolMXBean::getMemoryUsed)
                        .sum();
    }

    @Test
    void shouldUnmapADeletedFileAtOnce() throws IOException {
        for (final FileChannel.MapMode mode : List.of(READ_WRITE, READ_ONLY)) {
            final NativeMemory mapping = map("file", mode, MIB);
            Files.delete(directory.resolve("file"));
            assertTrue(isMapped("file"));
            mapping.close();
            assertFalse(isMapped("file"));
            mapping.close();
        }
    }

    @Test
    void shouldForceAndLoadAPartOfAMapping() throws IOException {
        try (NativeMemory mapping = map("file", READ_WRITE, 3 * 4096)) {
            final MappedByteBuffer bytes = (MappedByteBuffer) mapping.bytes();
            bytes.put(5000, (byte) 7);
            bytes.force(4100, 1000);
            assertTrue(bytes.slice(4100, 5000).load().isLoaded());
        }
        assertEquals(7, Files.readAllBytes(directory.resolve("file"))[5000]);
    }

    @Test
    void shouldHoldNoBytes() throws IOException {
        try (NativeMemory mapping = map("file", READ_WRITE, 0);
                NativeMemory direct = NativeMemory.allocate(0)) {
            ((MappedByteBuffer) mapping.bytes()).force(0, 0);
            assertEquals(0, mapping.bytes().capacity());
            assertEquals(0, direct.bytes().capacity());
        }
    }

    @Test
    void shouldThrowWhatTheChannelThrows() throws IOException {
        try (FileChannel file = FileChannel.open(Files.createFile(directory.resolve("file")), READ)) {
            assertThrows(IOException.class, () -> NativeMemory.map(file, READ_ONLY, 1));
        }
    }

    @Test
    void shouldCollectAForgottenMappingOnlyWithItsLastView() throws IOException {
        final List<ByteBuffer> views = new ArrayList<>();
        views.add(map("viewed", READ_ONLY, MIB).bytes().asReadOnlyBuffer().slice(8, 8));
        map("forgotten", READ_ONLY, MIB);
        collectUntilUnmapped("forgotten");
        assertTrue(isMapped("viewed"));
        assertEquals(0, views.remove(0).getLong(0));
        collectUntilUnmapped("viewed");
    }

    @Test
    void shouldCountAndReleaseDirectBuffersThatAreStillReachable() {
        final List<NativeMemory> held = new ArrayList<>();
        for (int i = 0; i < 32; i++) {
            held.add(NativeMemory.allocate(2 * MIB));
        }
        final long peakBytes = directBytes();
        assertTrue(peakBytes >= 64 * MIB);
        held.forEach(NativeMemory::close);
        // Threads of other tests may allocate a little meanwhile.
        assertTrue(directBytes() < peakBytes - 60 * MIB);
        assertEquals(32, held.size());
    }

    /** JDK 24 rejects the buffer of a shared arena here. */
    @Test
    void shouldChecksumADirectBuffer() {
        try (NativeMemory memory = NativeMemory.allocate(9)) {
            final CRC32C crc = new CRC32C();
            crc.update(memory.bytes()
                    .put("123456789".getBytes(StandardCharsets.US_ASCII))
                    .flip());
            assertEquals(0xe3069283L, crc.getValue());
        }
    }

    @Test
    void shouldReuseAnArenaForOneOwnerAtATime() {
        assumeTrue(NativeMemory.USES_ARENAS, "these need JDK 25 or newer, without the JVM flag");
        final NativeMemory first = NativeMemory.allocate(300_000);
        first.bytes().putLong(0, 42).limit(1);
        first.close();
        try (NativeMemory second = NativeMemory.allocate(299_000)) {
            first.close();
            try (NativeMemory third = NativeMemory.allocate(299_000)) {
                third.bytes().putLong(0, 43);
                assertEquals(42, second.bytes().getLong(0));
                assertEquals(299_000, second.bytes().remaining());
            }
        }
        assertEquals(300_000, first.bytes().capacity());
    }

    @Test
    void shouldCloseTheOldestSpareArenaBeyondEachLimit() {
        assumeTrue(NativeMemory.USES_ARENAS, "these need JDK 25 or newer, without the JVM flag");
        for (final int size : List.of(MIB, 1024)) {
            final List<NativeMemory> held = new ArrayList<>();
            while (held.size() <= Math.min(SpareArenas.COUNT_MAX, SpareArenas.BYTES_MAX / size)) {
                held.add(NativeMemory.allocate(size));
                held.get(held.size() - 1).bytes().put(0, (byte) 1);
            }
            held.forEach(NativeMemory::close);
            assertThrows(IllegalStateException.class, () -> held.get(0).bytes().get(0));
            assertEquals(1, held.get(1).bytes().get(0));
        }
    }

    @Test
    void shouldLeaveAnArenaToTheCollectorWhileAChannelWritesIt() throws Exception {
        assumeTrue(NativeMemory.USES_ARENAS, "these need JDK 25 or newer, without the JVM flag");
        closeDuringAWrite();
        collectUntilUnmapped("file");
    }

    private void closeDuringAWrite() throws Exception {
        final NativeMemory mapping = map("file", READ_ONLY, MIB);
        final Pipe pipe = Pipe.open();
        try (Pipe.SinkChannel sink = pipe.sink();
                Pipe.SourceChannel source = pipe.source()) {
            final FutureTask<Integer> write = new FutureTask<>(() -> sink.write(mapping.bytes()));
            new Thread(write).start();
            final ByteBuffer received = ByteBuffer.allocate(MIB);
            source.read(received.limit(1));
            mapping.close();
            while (received.limit(MIB).hasRemaining()) {
                source.read(received);
            }
            assertEquals(MIB, write.get());
        }
    }
}
