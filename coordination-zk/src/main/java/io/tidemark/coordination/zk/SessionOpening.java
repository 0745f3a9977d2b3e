package io.tidemark.coordination.zk;

import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Session;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens a session, then forwards connection events to it. The session starts only when a first heartbeat is confirmed,
 * because its deadline needs a known renewal time. Confined to the loop.
 */
final class SessionOpening implements ZkHandle.Listener, ZkHandle.Waiter {
    private static final long SILENCE_MS_MIN = 2_000;
    /** Leaves another third of the TTL for reconnecting before a broker stops acknowledging. */
    private static final int SILENCE_DIVISOR = 3;

    private final ZkContext context;
    private final LongConsumer onCommit;
    private final ZkCall<Session> call;
    private final ZkHandle handle;
    private final Consumer<SessionOpening> onReleased;
    private @Nullable ZkSession session;
    private boolean over;

    SessionOpening(
            ZkContext context,
            LongConsumer onCommit,
            ZkCall<Session> call,
            Duration ttl,
            Consumer<SessionOpening> onReleased) {
        this.context = context;
        this.onCommit = onCommit;
        this.call = call;
        this.onReleased = onReleased;
        Duration silenceLimit = Duration.ofMillis(Math.max(SILENCE_MS_MIN, ttl.toMillis() / SILENCE_DIVISOR));
        this.handle = new ZkHandle(context, Math.toIntExact(ttl.toMillis()), silenceLimit, this);
    }

    void start() {
        handle.connect();
        handle.whenUp(this);
    }

    @Override
    public boolean isDone() {
        return over;
    }

    @Override
    public void run(RevisionClient client) {
        long sentNs = context.config().nanoClock().getAsLong();
        client.confirmQuorum(reply -> {
            if (over) {
                return;
            }
            if (reply.isFromQuorum()) {
                begin(client, sentNs);
            } else if (reply.isReplied()) {
                call.failRejected(reply.code());
            } else {
                handle.onNoReply(client);
                handle.whenUp(this);
            }
        });
    }

    private void begin(RevisionClient client, long sentNs) {
        ZkSession opened = new ZkSession(client, sentNs, context, handle, onCommit, () -> onReleased.accept(this));
        over = true;
        session = opened;
        opened.start();
        if (!call.settle(opened)) {
            opened.closeOnLoop();
        }
    }

    /** Closes the connection if the call ended without a session. */
    void callEnded() {
        if (!over) {
            over = true;
            handle.close(failure -> onReleased.accept(this));
        }
    }

    void close() {
        ZkSession opened = session;
        if (opened != null) {
            opened.closeOnLoop();
        } else {
            callEnded();
        }
    }

    /** Expires the session after an internal error in the client. */
    void fence() {
        ZkSession opened = session;
        if (opened != null) {
            opened.expired();
        }
    }

    @Override
    public void reject(CoordinationException cause) {
        call.fail(cause);
    }

    @Override
    public void onUp(RevisionClient client) {
        ZkSession opened = session;
        if (opened != null) {
            opened.onUp(client);
        }
    }

    @Override
    public void onDown() {
        ZkSession opened = session;
        if (opened != null) {
            opened.suspended();
        }
    }

    @Override
    public void onExpired() {
        ZkSession opened = session;
        if (opened != null) {
            opened.expired();
        } else {
            call.fail(new ConnectionLostException("ZooKeeper expired a session while it was being opened: servers="
                    + context.address().servers() + "; try again"));
        }
    }
}
