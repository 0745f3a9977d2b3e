package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.spi.ClientLoop;
import java.time.Duration;
import org.apache.zookeeper.WatchedEvent;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection for reads, watches and transactions without ephemeral keys. Opened on first use and replaced when its
 * ZooKeeper session expires. Confined to the loop.
 *
 * <p>It is also replaced when it has been down for a session timeout. A server closes the connection of a client that
 * has seen a higher zxid than its own, without a reply (ZOOKEEPER-832). After a restore every server does so, and the
 * client would neither reconnect nor learn that its session has ended.
 */
final class SharedConnection implements ZkHandle.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(SharedConnection.class);
    private static final int TIMEOUT_MS_MIN = 4_000;
    private static final int TIMEOUT_MS_MAX = 40_000;
    private static final Duration SILENCE_LIMIT = Duration.ofSeconds(3);

    private final ZkContext context;
    private final ZkWatches watches;
    private @Nullable ZkHandle handle;
    private @Nullable RevisionClient lastClient;
    private ClientLoop.@Nullable Timer replacement;
    private boolean closed;
    /** The highest revision seen on other connections. No read may return older state. */
    private long revisionFloor;

    SharedConnection(ZkContext context, ZkWatches watches) {
        this.context = context;
        this.watches = watches;
    }

    void whenUp(ZkHandle.Waiter next) {
        if (closed) {
            next.reject(context.calls().closedException("connect"));
        } else {
            current().whenUp(next);
        }
    }

    private ZkHandle current() {
        ZkHandle open = handle;
        if (open == null) {
            open = new ZkHandle(context, sessionTimeoutMs(), SILENCE_LIMIT, this);
            handle = open;
            open.connect();
        }
        return open;
    }

    /** ZooKeeper's connect timeout is the session timeout divided by the number of servers. */
    private int sessionTimeoutMs() {
        long requestMs = attemptTimeoutMs() * context.address().serverCount();
        return (int) Math.max(TIMEOUT_MS_MIN, Math.min(TIMEOUT_MS_MAX, requestMs));
    }

    /** Leaves a call enough time for another server if the first is silent. */
    private long attemptTimeoutMs() {
        long connectMs = context.config().connectTimeout().toMillis();
        return context.address().serverCount() == 1
                ? connectMs
                : Math.min(connectMs, context.config().operationTimeout().toMillis() / 2);
    }

    void ensureConnecting() {
        if (!closed) {
            current();
        }
    }

    void onNoReply(RevisionClient source) {
        ZkHandle open = handle;
        if (open != null) {
            open.onNoReply(source);
        }
    }

    void raiseFloor(long revision) {
        revisionFloor = Math.max(revisionFloor, revision);
    }

    boolean mustCatchUp(RevisionClient client, ReadMode mode) {
        return mode == ReadMode.LINEARIZABLE || client.lastRevision() < revisionFloor;
    }

    @Override
    public void onUp(RevisionClient client) {
        cancelReplacement();
        RevisionClient before = lastClient;
        if (before != null && before != client) {
            raiseFloor(before.lastRevision());
        }
        lastClient = client;
        if (client.lastRevision() < revisionFloor) {
            checkForRestore(client, revisionFloor);
        }
        watches.onUp(client);
    }

    /** The leader gives a write a higher zxid than all earlier ones, however far the connected server lags. */
    private void checkForRestore(RevisionClient client, long seen) {
        client.confirmQuorum(reply -> {
            if (reply.isFromQuorum() && reply.revision() < seen) {
                revisionFloor = reply.revision();
                LOG.warn(
                        "ZooKeeper has gone back in time: servers={}, zxid=0x{}, seenZxid=0x{}; it was restored from an"
                                + " old backup or has lost its data",
                        context.address().servers(),
                        Long.toHexString(reply.revision()),
                        Long.toHexString(seen));
            }
        });
    }

    @Override
    public void onDown() {
        watches.onDown();
        replacement = context.loop().schedule(Duration.ofMillis(sessionTimeoutMs()), this::replace);
    }

    private void cancelReplacement() {
        if (replacement != null) {
            replacement.cancel();
            replacement = null;
        }
    }

    @Override
    public void onExpired() {
        replace();
    }

    private void replace() {
        cancelReplacement();
        RevisionClient ended = lastClient;
        if (ended != null) {
            raiseFloor(ended.lastRevision());
        }
        ZkHandle old = handle;
        handle = null;
        if (old != null && !closed) {
            ZkHandle next = current();
            old.moveWaitingTo(next);
            old.close(outcome -> {});
        }
    }

    @Override
    public void onRejected(CoordinationException cause) {
        watches.onRejected(cause);
    }

    @Override
    public void onWatched(WatchedEvent event) {
        watches.onEvent(event);
    }

    void close() {
        closed = true;
        cancelReplacement();
        ZkHandle open = handle;
        handle = null;
        if (open != null) {
            open.close(outcome -> {});
        }
    }
}
