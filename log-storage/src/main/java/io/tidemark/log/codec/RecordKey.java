package io.tidemark.log.codec;

import io.tidemark.log.memory.Buffers;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * A copy of a key that arrives in pieces, in bounded memory. Bytes beyond {@link #WHOLE_MAX} are replaced by their
 * SHA-256 digest. Such a copy is longer than any whole key, so it cannot equal one. Not thread-safe.
 */
final class RecordKey implements ByteSink {
    static final int WHOLE_MAX = 64 << 10;

    private static final int DIGEST_BYTES = 32;

    private final MutableDirectBuffer bytes = Buffers.wrap(new byte[WHOLE_MAX + DIGEST_BYTES]);
    private final byte[] piece = new byte[4096];
    private final MessageDigest digest;
    private int length;

    RecordKey() {
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (final NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no SHA-256", e);
        }
    }

    /** Returns the length of the copy of a key. */
    static int lengthOf(int keyLength) {
        return keyLength > WHOLE_MAX ? WHOLE_MAX + DIGEST_BYTES : keyLength;
    }

    void begin() {
        length = 0;
        digest.reset();
    }

    @Override
    public void accept(DirectBuffer buffer, int index, int count) {
        final int kept = Math.max(0, Math.min(count, WHOLE_MAX - length));
        bytes.putBytes(Math.min(length, WHOLE_MAX), buffer, index, kept);
        for (int at = kept; at < count; at += piece.length) {
            final int size = Math.min(piece.length, count - at);
            buffer.getBytes(index + at, piece, 0, size);
            digest.update(piece, 0, size);
        }
        length += count;
    }

    DirectBuffer finish() {
        bytes.putBytes(WHOLE_MAX, digest.digest());
        return bytes;
    }
}
