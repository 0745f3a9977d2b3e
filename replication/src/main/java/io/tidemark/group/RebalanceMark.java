package io.tidemark.group;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** What a native member allows, as the end of its subscription's user data. Leaders and earlier releases ignore it. */
public enum RebalanceMark {
    NONE(""),
    /** The coordinator may assign. */
    INCREMENTAL(":incremental"),
    /**
     * The same, but while the member has no partitions, it gets all of its targets at once. An application without
     * callbacks seeks after its first assignment, and a second rebalance would undo that.
     */
    WHOLE_FIRST_SHARE(":whole:incremental");

    private final String text;

    RebalanceMark(String text) {
        this.text = text;
    }

    byte[] bytes() {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** Each mark includes the previous ones. */
    boolean isIn(byte[] subscription) {
        byte[] mark = bytes();
        int from = Math.max(0, subscription.length - mark.length);
        return Arrays.equals(subscription, from, subscription.length, mark, 0, mark.length);
    }
}
