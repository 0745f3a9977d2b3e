package io.tidemark.log.io.fake;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.MappedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** What the model of a power failure keeps after the flush of a range. */
class RangeFlushTest {
    private static final Path DATA = Path.of("/data");
    private static final int PAGE = 4096;

    private final MemoryFileSystem memory = new MemoryFileSystem(4 * PAGE);
    private final FaultyFileSystem disk = new FaultyFileSystem(memory, 1);

    private byte[] durable() throws IOException {
        disk.writeDurableImage(DATA, Path.of("/image"));
        try (FileHandle file = memory.open(Path.of("/image/file"), OpenMode.READ)) {
            final ByteBuffer content = ByteBuffer.allocate((int) file.size());
            file.read(content, 0);
            return content.array();
        }
    }

    private static byte[] ones(int count, int size) {
        final byte[] bytes = new byte[size];
        Arrays.fill(bytes, 0, count, (byte) 1);
        return bytes;
    }

    @Test
    void shouldKeepNeitherOtherPagesNorTheSize() throws IOException {
        assumeFalse(disk.isWindows(), "Windows flushes whole files");
        disk.createDirectories(DATA);
        try (FileHandle file = disk.open(DATA.resolve("file"), OpenMode.CREATE)) {
            file.write(ByteBuffer.allocate(2 * PAGE), 0);
            file.force();
            disk.syncDirectory(DATA);
            final MappedFile mapping = file.map(4 * PAGE, true);
            mapping.contents().putBytes(0, ones(4 * PAGE, 4 * PAGE));

            file.forceRange(mapping, PAGE);
            assertArrayEquals(ones(PAGE, 2 * PAGE), durable());
            file.forceRange(mapping, 3 * PAGE);
            assertArrayEquals(ones(2 * PAGE, 2 * PAGE), durable());
            file.force();
            assertArrayEquals(ones(4 * PAGE, 4 * PAGE), durable());
            mapping.release();
        }
    }
}
