package io.tidemark.wire;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jetbrains.annotations.ApiStatus;

/** What a native member allows, as the end of its subscription's user data. Leaders ignore it. */
@ApiStatus.Internal
public enum RebalanceMark {
    NONE(""),
    /** The coordinator may assign. */
    INCREMENTAL(":incremental"),
    /** A consumer without callbacks in a group that release 0.8 has stored. Its group becomes classic. */
    WITHOUT_CALLBACKS(":whole:incremental");

    private final String text;

    RebalanceMark(String text) {
        this.text = text;
    }

    byte[] bytes() {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** The user data must be only the hash and this mark. */
    public boolean isIn(byte[] subscription) {
        byte[] mark = bytes();
        int from = subscription.length - mark.length;
        int lengthAt = from - 2 * Integer.BYTES;
        return lengthAt >= 0
                && ByteBuffer.wrap(subscription).getInt(lengthAt) == Integer.BYTES + mark.length
                && Arrays.equals(subscription, from, subscription.length, mark, 0, mark.length);
    }
}
