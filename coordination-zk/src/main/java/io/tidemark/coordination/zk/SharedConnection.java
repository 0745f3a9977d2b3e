package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.ReadMode;
import java.time.Duration;
import org.apache.zookeeper.WatchedEvent;
import org.jspecify.annotations.Nullable;

/**
 * The connection for reads, watches and transactions without ephemeral keys. Opened on first use and replaced when its
 * ZooKeeper session expires. Confined to the loop.
 */
final class SharedConnection implements ZkHandle.Listener {
    private static final int TIMEOUT_MS_MIN = 4_000;
    private static final int TIMEOUT_MS_MAX = 40_000;
    private static final Duration SILENCE_LIMIT = Duration.ofSeconds(3);
    /** The time after a rejection until a call or an open watch may reconnect. */
    private static final Duration REJECTION_BACKOFF = Duration.ofSeconds(5);

    private final ZkContext context;
    private final ZkWatches watches;
    private @Nullable ZkHandle handle;
    private @Nullable RevisionClient lastClient;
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
            // ZooKeeper's connect timeout is the session timeout divided by the number of servers.
            long requestMs = attemptTimeoutMs() * context.address().serverCount();
            open = new ZkHandle(
                    context, (int) Math.max(TIMEOUT_MS_MIN, Math.min(TIMEOUT_MS_MAX, requestMs)), SILENCE_LIMIT, this);
            handle = open;
            open.connect();
        }
        return open;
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
        lastClient = client;
        watches.onUp(client);
    }

    @Override
    public void onDown() {
        watches.onDown();
    }

    @Override
    public void onExpired() {
        RevisionClient ended = lastClient;
        if (ended != null) {
            raiseFloor(ended.lastRevision());
        }
        ZkHandle old = handle;
        handle = null;
        if (old != null && !closed) {
            ZkHandle next = current();
            old.moveWaitingTo(next);
        }
    }

    @Override
    public void onRejected(CoordinationException cause) {
        ZkHandle rejected = handle;
        watches.onRejected(cause);
        context.loop().schedule(REJECTION_BACKOFF, () -> forget(rejected));
    }

    private void forget(@Nullable ZkHandle rejected) {
        if (!closed && handle == rejected) {
            handle = null;
            if (!watches.isEmpty()) {
                current();
            }
        }
    }

    @Override
    public void onWatched(WatchedEvent event) {
        watches.onEvent(event);
    }

    void close() {
        closed = true;
        ZkHandle open = handle;
        handle = null;
        if (open != null) {
            open.close(outcome -> {});
        }
    }
}
