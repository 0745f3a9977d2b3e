package io.tidemark.coordination.zk;

import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/** A node that was read. Its data is null for a directory; it is not copied and must not be modified. */
final class ZkNode {
    private final byte @Nullable [] data;
    private final Stat stat;

    ZkNode(byte @Nullable [] data, Stat stat) {
        this.data = data;
        this.stat = stat;
    }

    byte @Nullable [] data() {
        return data;
    }

    boolean isEntry() {
        return data != null;
    }

    Stat stat() {
        return stat;
    }
}
