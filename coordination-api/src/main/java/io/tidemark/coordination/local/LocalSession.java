package io.tidemark.coordination.local;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.spi.BackendSession;
import io.tidemark.coordination.spi.CallbackExecutor;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A session at a {@link LocalStore}. */
final class LocalSession extends BackendSession {
    private final LocalCoordination owner;
    /** The send time of the last confirmed renewal, on the client's clock. */
    private volatile long renewedNs;

    LocalSession(
            LocalCoordination owner,
            long id,
            Duration ttl,
            long sentNs,
            CoordinationConfig config,
            CallbackExecutor callbacks) {
        super(id, ttl, sentNs, config, callbacks);
        this.owner = owner;
        this.renewedNs = sentNs;
    }

    LocalCoordination owner() {
        return owner;
    }

    long renewedNs() {
        return renewedNs;
    }

    void renew(long sentNs) {
        if (renewed(sentNs)) {
            renewedNs = sentNs;
        }
    }

    @Override
    public CompletionStage<@Nullable Void> closeAsync() {
        return owner.closeSession(this);
    }

    @Override
    protected void onEnded(State last) {
        owner.forget(this);
    }
}
