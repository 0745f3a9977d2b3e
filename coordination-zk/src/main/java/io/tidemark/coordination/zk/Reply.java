package io.tidemark.coordination.zk;

import org.apache.zookeeper.KeeperException.Code;
import org.jspecify.annotations.Nullable;

/**
 * The result of one request.
 *
 * @param revision the zxid of a write, or the server's last applied zxid for a read; 0 if no server replied
 * @param value the payload, if any
 */
record Reply<T>(Code code, long revision, @Nullable T value) {
    /** Returns whether a server replied. If not, the request may or may not have reached one. */
    boolean isReplied() {
        return isFromQuorum() || code == Code.SESSIONCLOSEDREQUIRESASLAUTH;
    }

    /** Returns whether the ensemble processed the request, as opposed to a server rejecting the client outright. */
    boolean isFromQuorum() {
        return revision > 0;
    }

    boolean isOk() {
        return code == Code.OK;
    }
}
