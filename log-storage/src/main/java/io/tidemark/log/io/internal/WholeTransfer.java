package io.tidemark.log.io.internal;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Goes on where a call of the operating system read or wrote less than it was asked to, down to nothing. A function
 * without state.
 */
public final class WholeTransfer {
    private WholeTransfer() {}

    /** One call, which may do a part only. */
    @FunctionalInterface
    public interface Call {
        /**
         * Reads or writes some bytes.
         *
         * @param buffer whose position moves by as many
         * @param position in the file
         * @return below 0 at the end of the file, anything else to be called again
         * @throws IOException when the disk fails
         */
        int transfer(ByteBuffer buffer, long position) throws IOException;
    }

    /**
     * Calls until the buffer has no room left, or the file ends.
     *
     * @param call that does a part
     * @param buffer to fill or to empty
     * @param position in the file
     * @return the number of bytes
     * @throws IOException when a call fails; some bytes may have been transferred
     */
    public static int run(Call call, ByteBuffer buffer, long position) throws IOException {
        final int start = buffer.position();
        while (buffer.hasRemaining()) {
            // By the buffer's position: a call that was interrupted may have done a part all the same.
            if (call.transfer(buffer, position + (buffer.position() - start)) < 0) {
                break;
            }
        }
        return buffer.position() - start;
    }
}
