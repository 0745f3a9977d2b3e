package io.tidemark.log.io.fake;

import io.tidemark.log.io.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/** Reads the bytes of a real file for the {@link PowerImage}. */
final class FileContent {
    private static final int BYTES_MAX = 64 << 20;

    private FileContent() {}

    static byte[] all(FileHandle file, Path path) throws IOException {
        final long size = file.size();
        if (size > BYTES_MAX) {
            throw new IOException("use small segments with this file system: file=" + path + ", size=" + size);
        }
        final ByteBuffer content = ByteBuffer.allocate((int) size);
        final int n = file.read(content, 0);
        return n == size ? content.array() : Arrays.copyOf(content.array(), n);
    }

    /** Returns the whole pages that contain a range. */
    static byte[] pages(FileHandle file, long position, int length) throws IOException {
        final long from = position / PowerImage.PAGE * PowerImage.PAGE;
        final long end = (position + length + PowerImage.PAGE - 1) / PowerImage.PAGE * PowerImage.PAGE;
        final ByteBuffer bytes = ByteBuffer.allocate((int) (end - from));
        file.read(bytes, from);
        return bytes.array();
    }
}
