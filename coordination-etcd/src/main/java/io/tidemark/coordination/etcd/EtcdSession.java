package io.tidemark.coordination.etcd;

import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.LeaseKeepAliveResponse;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.LeaseRevokeResponse;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.spi.RemoteSession;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A session backed by a lease, renewed 12 times per TTL. The local deadline counts from the send time of the last
 * confirmed renewal, whereas etcd counts from receipt and restarts the TTL on a leader change. The lease can therefore
 * outlive the session, but never the reverse.
 *
 * <p>The user-facing methods are thread-safe; the rest is confined to the loop.
 */
final class EtcdSession extends RemoteSession implements EtcdConnection.Listener {
    /** A renewal forwarded to a silent leader hangs, so another must follow soon after the election. */
    private static final int RENEWALS_PER_TTL = 12;

    private static final int UNCONFIRMED_TO_MOVE = RENEWALS_PER_TTL / 4;
    private static final int UNCONFIRMED_TO_SUSPEND = RENEWALS_PER_TTL / 2;

    private final EtcdContext context;
    private final EtcdConnection connection;
    private final Runnable onReleased;
    private final long intervalNs;
    private boolean goneAtServer;
    private int unconfirmed;
    private long confirmations;

    EtcdSession(
            long id, Duration ttl, long sentNs, EtcdContext context, EtcdConnection connection, Runnable onReleased) {
        super(id, ttl, sentNs, context.calls());
        this.context = context;
        this.connection = connection;
        this.onReleased = onReleased;
        this.intervalNs = ttl.toNanos() / RENEWALS_PER_TTL;
    }

    void start() {
        connection.add(this);
        context.loop().scheduleNs(intervalNs, this::tick);
        enforceDeadline();
    }

    private void tick() {
        if (isStopped() || expireIfPastDeadline()) {
            return;
        }
        if (unconfirmed >= UNCONFIRMED_TO_MOVE) {
            connection.tryOtherMembers();
        }
        if (unconfirmed >= UNCONFIRMED_TO_SUSPEND) {
            suspended();
        }
        connection.ifUp().ifPresent(this::renew);
        context.loop().scheduleNs(intervalNs, this::tick);
    }

    private void renew(EtcdChannel channel) {
        long sentNs = context.nowNs();
        LeaseKeepAliveRequest request =
                LeaseKeepAliveRequest.newBuilder().setID(id()).build();
        unconfirmed++;
        long confirmationsBefore = confirmations;
        channel.call(LeaseGrpc.getLeaseKeepAliveMethod(), request, ttl().toNanos(), reply -> {
            LeaseKeepAliveResponse response = reply.value();
            if (isStopped()) {
                return;
            }
            if (reply.outcome() == EtcdReply.Outcome.OK && response != null) {
                unconfirmed = 0;
                confirmations++;
                if (response.getTTL() > 0) {
                    renewed(sentNs);
                } else {
                    expiredAtServer();
                }
            } else if (EtcdErrors.isLeaseGone(reply.status())) {
                expiredAtServer();
            } else if (confirmations == confirmationsBefore) {
                // A failure says nothing about the member if another renewal has succeeded since.
                connection.lost(channel, EtcdErrors.describe(reply.status()));
            }
        });
    }

    @Override
    public void onUp(EtcdChannel channel) {
        if (!isStopped() && !expireIfPastDeadline()) {
            unconfirmed = 0;
            renew(channel);
        }
    }

    @Override
    public void onDown(ConnectionLostException cause) {
        suspended();
    }

    @Override
    public void onDenied(CoordinationException cause) {
        suspended();
    }

    void expiredAtServer() {
        goneAtServer = true;
        expired();
    }

    @Override
    protected void release() {
        connection.remove(this);
        if (goneAtServer) {
            completeRelease(null);
            onReleased.run();
        } else {
            new Revocation().start();
        }
    }

    /** Revokes the lease to delete its keys immediately. If that fails, they expire with the TTL. */
    private final class Revocation implements EtcdConnection.Waiter {
        private boolean done;

        void start() {
            context.loop().scheduleNs(context.timeoutNs(), () -> fail("timed out"));
            connection.whenUp(this);
        }

        @Override
        public boolean isDone() {
            return done;
        }

        @Override
        public void reject(CoordinationException cause) {
            fail(String.valueOf(cause.getMessage()));
        }

        @Override
        public void run(EtcdChannel channel) {
            LeaseRevokeRequest request =
                    LeaseRevokeRequest.newBuilder().setID(id()).build();
            channel.call(LeaseGrpc.getLeaseRevokeMethod(), request, context.timeoutNs(), reply -> {
                LeaseRevokeResponse response = reply.value();
                if (reply.outcome() == EtcdReply.Outcome.OK && response != null) {
                    context.observeRevision(response.getHeader().getRevision());
                    finish(null);
                } else if (EtcdErrors.isLeaseGone(reply.status())) {
                    finish(null);
                } else if (reply.outcome() == EtcdReply.Outcome.UNKNOWN
                        || reply.outcome() == EtcdReply.Outcome.LIMIT_EXCEEDED) {
                    finish(new OutcomeUnknownException(text(EtcdErrors.describe(reply.status()))));
                } else {
                    fail(EtcdErrors.describe(reply.status()));
                }
            });
        }

        private void fail(String why) {
            finish(new ConnectionLostException(text(why)));
        }

        private String text(String why) {
            return "etcd did not confirm closing the session: session=" + EtcdSession.this + ", reason=" + why
                    + ", servers=" + context.address().servers()
                    + "; its ephemeral keys will expire after the TTL";
        }

        private void finish(@Nullable CoordinationException failure) {
            if (done) {
                return;
            }
            done = true;
            completeRelease(failure);
            onReleased.run();
        }
    }
}
