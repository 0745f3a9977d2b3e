package io.tidemark.coordination.zk;

import io.tidemark.coordination.spi.RemoteSession;
import java.time.Duration;
import java.util.function.LongConsumer;

/**
 * A session with a dedicated connection, because only the owning session can create an ephemeral node.
 *
 * <p>A partitioned ZooKeeper client does not report expiry in time. This class therefore sends six heartbeats per TTL
 * and counts the local deadline from their send times. A heartbeat is a transaction, so a server without a quorum
 * cannot confirm it. Margins should be at least the ensemble's tick time: a follower reports session activity to the
 * leader once per tick, and the last report is lost if it crashes.
 *
 * <p>The user-facing methods are thread-safe; the rest is confined to the loop.
 */
final class ZkSession extends RemoteSession implements ZkTransactions.Route {
    private static final int HEARTBEATS_PER_TTL = 6;

    private final ZkContext context;
    private final ZkHandle handle;
    private final LongConsumer onCommit;
    private final Runnable onReleased;
    private final Duration interval;
    private int unconfirmed;

    /** Creates a session whose first heartbeat was confirmed. {@code onCommit} receives each commit's revision. */
    ZkSession(
            RevisionClient client,
            long sentNs,
            ZkContext context,
            ZkHandle handle,
            LongConsumer onCommit,
            Runnable onReleased) {
        super(client.getSessionId(), Duration.ofMillis(client.getSessionTimeout()), sentNs, context.calls());
        this.context = context;
        this.handle = handle;
        this.onCommit = onCommit;
        this.onReleased = onReleased;
        this.interval = ttl().dividedBy(HEARTBEATS_PER_TTL);
    }

    void start() {
        tick();
        enforceDeadline();
    }

    private void tick() {
        if (isStopped() || expireIfPastDeadline()) {
            return;
        }
        // Treat half a TTL without a reply as a lost connection.
        if (unconfirmed >= HEARTBEATS_PER_TTL / 2) {
            suspended();
        }
        sendHeartbeat();
        context.loop().schedule(interval, this::tick);
    }

    private void sendHeartbeat() {
        handle.ifUp(client -> {
            long sentNs = context.config().nanoClock().getAsLong();
            unconfirmed++;
            client.confirmQuorum(reply -> {
                if (!reply.isFromQuorum()) {
                    handle.onNoReply(client);
                } else if (!isStopped() && renewed(sentNs)) {
                    unconfirmed = 0;
                }
            });
        });
    }

    void onUp(RevisionClient client) {
        if (client.getSessionTimeout() < ttl().toMillis()) {
            // The new server grants a shorter timeout than the local deadline assumes.
            expired();
            return;
        }
        unconfirmed = 0;
        sendHeartbeat();
    }

    @Override
    public void whenUp(ZkHandle.Waiter next) {
        if (state().isFinal()) {
            next.reject(endedException());
        } else {
            handle.whenUp(next);
        }
    }

    @Override
    public void onNoReply(RevisionClient source) {
        handle.onNoReply(source);
    }

    @Override
    public void committed(long revision) {
        // A process that stalled past its deadline must see the expiry before the successful commit.
        expireIfPastDeadline();
        onCommit.accept(revision);
    }

    @Override
    protected void release() {
        handle.rejectAll(endedException());
        handle.close(failure -> {
            onCommit.accept(handle.endRevision());
            onReleased.run();
            completeRelease(failure);
        });
    }
}
