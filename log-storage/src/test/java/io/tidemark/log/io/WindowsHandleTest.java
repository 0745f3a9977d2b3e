package io.tidemark.log.io;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WindowsHandleTest {
    @TempDir
    Path directory;

    @Test
    void shouldStayWithItsFileAfterAnInterruptAndARename() throws IOException {
        final Path path = Files.writeString(directory.resolve("segment"), "old");
        final FileChannel channel = FileChannel.open(path, READ, WRITE);
        final FileHandle file = new WindowsHandle(path, OpenMode.WRITE, channel);
        final Path renamed = Files.move(path, directory.resolve("renamed"));
        Files.writeString(path, "other");
        final ByteBuffer content = ByteBuffer.allocate(10);
        // This is what an interrupt during a transfer does.
        channel.close();
        Thread.currentThread().interrupt();
        try (file) {
            file.write(ByteBuffer.wrap("-new!".getBytes(UTF_8)), 3);
            file.truncate(7);
            file.force();
            assertEquals(7, file.size());
            assertEquals(7, file.read(content, 0));
        } finally {
            assertTrue(Thread.interrupted());
        }
        assertEquals("old-new", UTF_8.decode(content.flip()).toString());
        assertEquals("old-new", Files.readString(renamed));
        assertEquals("other", Files.readString(path));
        assertThrows(ClosedChannelException.class, () -> file.read(content.clear(), 0));
    }

    @Test
    void shouldRejectAnFsyncThatWindowsWouldSkip() throws IOException {
        final Path path = Files.writeString(directory.resolve("segment"), "old");
        try (FileHandle file = new WindowsHandle(path, OpenMode.READ, FileChannel.open(path, READ))) {
            assertThrows(IOException.class, file::force);
        }
    }
}
