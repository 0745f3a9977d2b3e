package io.tidemark.log.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An open file with thread-safe positional I/O. Reads and writes transfer all bytes unless they throw or a read reaches
 * the end of the file.
 */
public interface FileHandle extends Closeable {
    /**
     * Reads until the buffer is full or the file ends.
     *
     * @param target the buffer to fill from its position to its limit
     * @param position the position in the file
     * @return number of bytes read, 0 at the end of the file
     * @throws IOException if a read fails
     */
    int read(ByteBuffer target, long position) throws IOException;

    /**
     * Writes all remaining bytes of the buffer at a position, extending the file if necessary.
     *
     * @throws IOException if the write fails, possibly after writing some bytes
     */
    void write(ByteBuffer source, long position) throws IOException;

    /**
     * Returns the size of the file.
     *
     * @return bytes
     * @throws IOException if it cannot be determined
     */
    long size() throws IOException;

    /**
     * Truncates the file. Has no effect if it is not longer.
     *
     * @param size the new size in bytes
     * @throws IOException if it cannot be truncated
     */
    void truncate(long size) throws IOException;

    /**
     * Flushes all writes to disk. See {@link FileSystem#flushesMappings()} for those made through mappings.
     *
     * @throws IOException if it may not be durable; a successful retry does not imply durability
     */
    void force() throws IOException;

    /**
     * Flushes at least the first bytes of the file, however they were written. It need not flush the file's size, so
     * they are durable only as far as the size that the last {@link #force()} found. The default flushes everything.
     *
     * @param mapping a writable mapping of these bytes, on which the caller holds a reference
     * @param length the number of bytes
     * @throws IOException as {@link #force()} does; any write to the file may then be lost
     */
    default void forceRange(MappedFile mapping, int length) throws IOException {
        force();
    }

    /**
     * Maps the file from its beginning. A writable mapping makes a shorter file longer, without blocks.
     *
     * @param size bytes to map, 1 or more; for a read-only mapping not more than the file has
     * @param writable whether the mapping will be stored into
     * @return the mapping, with one reference which the caller releases; it outlives this handle
     * @throws IOException if it cannot be mapped
     */
    MappedFile map(int size, boolean writable) throws IOException;
}
