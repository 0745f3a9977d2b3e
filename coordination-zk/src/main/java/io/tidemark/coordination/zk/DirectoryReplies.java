package io.tidemark.coordination.zk;

import java.util.function.BiConsumer;
import org.apache.zookeeper.KeeperException.Code;

/**
 * Collects the replies to several directory creations and reports OK or the first error with its path. Confined to the
 * loop.
 */
final class DirectoryReplies {
    private final BiConsumer<String, Code> done;
    private Code result = Code.OK;
    private String where = "";
    private int missing;

    DirectoryReplies(int count, BiConsumer<String, Code> done) {
        this.missing = count;
        this.done = done;
    }

    void arrived(String path, Code code) {
        // The directory may already exist, or an empty parent may have been removed. The next attempt handles both.
        boolean harmless = code == Code.OK || code == Code.NODEEXISTS || code == Code.NONODE;
        if (!harmless && result == Code.OK) {
            result = code;
            where = path;
        }
        missing--;
        if (missing == 0) {
            done.accept(where, result);
        }
    }
}
