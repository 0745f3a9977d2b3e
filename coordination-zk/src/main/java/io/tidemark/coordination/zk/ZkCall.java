package io.tidemark.coordination.zk;

import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.spi.BackendCall;
import io.tidemark.coordination.spi.PendingCalls;
import org.apache.zookeeper.KeeperException.Code;

/** A call to ZooKeeper, which tracks whether a write may have been sent. */
final class ZkCall<T> extends BackendCall<T> {
    private final Runnable onEnd;
    private volatile boolean maybeSent;

    private ZkCall(PendingCalls calls, Object operation, Runnable onEnd) {
        super(calls, operation);
        this.onEnd = onEnd;
    }

    static <T> ZkCall<T> start(PendingCalls calls, Object operation) {
        return start(calls, operation, () -> {});
    }

    static <T> ZkCall<T> start(PendingCalls calls, Object operation, Runnable onEnd) {
        return calls.start(new ZkCall<T>(calls, operation, onEnd));
    }

    void markSent() {
        maybeSent = true;
    }

    void markNotApplied() {
        maybeSent = false;
    }

    @Override
    protected boolean abandon() {
        return maybeSent;
    }

    @Override
    protected void onEnded() {
        onEnd.run();
    }

    void failNoReply() {
        fail(new OutcomeUnknownException("connection to ZooKeeper lost with a write in flight: " + details()
                + "; it may have been applied or may be applied later"));
    }

    void failRejected(Code code) {
        fail(ZkErrors.rejected(code, toString(), servers()));
    }

    /** Ends a write whose reply does not say whether it was applied. */
    void failInconclusive(Code code) {
        fail(new OutcomeUnknownException("ZooKeeper failed during a write, which may have been applied: code=" + code
                + ", " + details() + "; see the server's log"));
    }
}
