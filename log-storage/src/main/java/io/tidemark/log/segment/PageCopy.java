package io.tidemark.log.segment;

import java.lang.invoke.VarHandle;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Copies into several pages of a mapping, and checks that each has taken its bytes. If a page faults, the JVM skips the
 * store or the rest of the copy, and throws only some time later.
 */
final class PageCopy {
    private static final int PAGE = 4096;

    private PageCopy() {}

    /** Returns false if a page has faulted. The caller checks the first page. */
    static boolean copy(DirectBuffer source, int from, MutableDirectBuffer target, int at, int length) {
        // Zeros in the source would otherwise match a page that was never written.
        for (int probe = length - Long.BYTES; probe >= 0; probe -= PAGE) {
            target.putLong(at + probe, marker(source.getLong(from + probe)));
        }
        VarHandle.acquireFence();
        for (int probe = length - Long.BYTES; probe >= 0; probe -= PAGE) {
            if (target.getLong(at + probe) != marker(source.getLong(from + probe))) {
                return false;
            }
        }
        target.putBytes(at, source, from, length);
        // Prevents the compiler from serving the loads from registers, as does the fence above.
        VarHandle.acquireFence();
        for (int probe = length - Long.BYTES; probe >= 0; probe -= PAGE) {
            if (target.getLong(at + probe) != source.getLong(from + probe)) {
                return false;
            }
        }
        return true;
    }

    /** Returns a word that is neither zero nor the given one. */
    private static long marker(long word) {
        return word == -1 ? 1 : -1;
    }
}
