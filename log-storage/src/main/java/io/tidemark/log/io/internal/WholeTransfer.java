package io.tidemark.log.io.internal;

import io.tidemark.log.io.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Repeats a read or write that the operating system completed only in part. Stateless.
 */
public final class WholeTransfer {
    private WholeTransfer() {}

    /** One system call, which may transfer fewer bytes than requested, or none. */
    @FunctionalInterface
    public interface Call {
        /**
         * Reads or writes some bytes.
         *
         * @param buffer its position advances by the bytes transferred
         * @param position in the file
         * @return below 0 at the end of the file, anything else to be called again
         * @throws IOException when the disk fails
         */
        int transfer(ByteBuffer buffer, long position) throws IOException;
    }

    /**
     * Calls until the buffer has no room left, or the file ends.
     *
     * @param call transfers a part
     * @param buffer to fill or to empty
     * @param position in the file
     * @return the number of bytes
     * @throws IOException when a call fails; some bytes may have been transferred
     */
    public static int run(Call call, ByteBuffer buffer, long position) throws IOException {
        final int start = buffer.position();
        while (buffer.hasRemaining()) {
            // Uses the buffer's position, because an interrupted call may have transferred some bytes.
            if (call.transfer(buffer, position + (buffer.position() - start)) < 0) {
                break;
            }
        }
        return buffer.position() - start;
    }

    /**
     * Writes a range of a segment file to the same positions of a target, which may be that file.
     *
     * @param path names the source in an error
     * @param chunk holds the bytes in between
     */
    public static void copy(FileHandle source, Path path, int from, int to, FileHandle target, ByteBuffer chunk)
            throws IOException {
        for (int at = from; at < to; at += chunk.limit()) {
            if (source.read(chunk.clear().limit(Math.min(chunk.capacity(), to - at)), at) == 0) {
                throw new IOException(
                        "segment file ends too early: file=" + path + ", position=" + at + ", expectedBytes=" + to);
            }
            target.write(chunk.flip(), at);
        }
    }
}
