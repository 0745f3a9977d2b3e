package io.tidemark.log.io.internal;

import io.tidemark.log.memory.NativeMemory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

/** Holds bytes outside the heap, in a temporary file that disappears when it is unmapped. */
public final class ScratchFile {
    private static final int CHUNK_BYTES = 64 << 10;

    /** Supplies the content. */
    @FunctionalInterface
    public interface Source {
        /** Fills the start of the array with the bytes at a position. */
        void read(int position, byte[] into, int length);
    }

    private ScratchFile() {}

    /** Returns a read-only mapping of a new file. Completes despite interrupts, and keeps the interrupt flag. */
    public static NativeMemory map(int length, Source source) throws IOException {
        boolean isInterrupted = false;
        try {
            while (true) {
                isInterrupted |= Thread.interrupted();
                try {
                    return write(length, source);
                } catch (final ClosedByInterruptException e) {
                    isInterrupted = true;
                }
            }
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static NativeMemory write(int length, Source source) throws IOException {
        try (FileChannel file = FileChannel.open(
                Files.createTempFile("tidemark-", ".slice"),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            final byte[] chunk = new byte[Math.min(CHUNK_BYTES, length)];
            int at = 0;
            while (at < length) {
                final int bytes = Math.min(chunk.length, length - at);
                source.read(at, chunk, bytes);
                at += WholeTransfer.run(file::write, ByteBuffer.wrap(chunk, 0, bytes), at);
            }
            return NativeMemory.map(file, FileChannel.MapMode.READ_ONLY, length);
        }
    }
}
