package io.tidemark.coordination.etcd;

import io.grpc.Status;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.spi.BackendCall;
import io.tidemark.coordination.spi.PendingCalls;
import org.jspecify.annotations.Nullable;

/** A call to etcd, which tracks its request in flight. */
final class EtcdCall<T> extends BackendCall<T> {
    private final boolean write;
    private final EtcdConnection connection;
    private volatile @Nullable EtcdRequest request;

    EtcdCall(PendingCalls calls, Object operation, boolean write, EtcdConnection connection) {
        super(calls, operation);
        this.write = write;
        this.connection = connection;
    }

    boolean isWrite() {
        return write;
    }

    /** Sets the request in flight, or clears it with null. */
    void request(@Nullable EtcdRequest sent) {
        request = sent;
    }

    @Override
    protected boolean abandon() {
        EtcdRequest sent = request;
        if (sent == null) {
            return false;
        }
        // The order matters: see EtcdRequest.
        sent.cancel();
        return write && sent.maybeSent();
    }

    @Override
    protected void timeOut() {
        boolean inFlight = request != null;
        if (!inFlight) {
            connection.explainTimeout(details()).ifPresent(this::fail);
        }
        super.timeOut();
        if (inFlight) {
            connection.onNoReply();
        }
    }

    void failNoReply(Status status) {
        fail(new OutcomeUnknownException("etcd or the connection to it failed with a write in flight: status="
                + EtcdErrors.describe(status) + ", " + details()
                + "; it may have been applied or may be applied later"));
    }

    void failRejected(Status status) {
        fail(EtcdErrors.rejected(status, toString(), servers()));
    }

    /** Ends the call after an exceeded limit, which leaves the outcome of a write unknown. */
    void failOverLimit(Status status) {
        if (write) {
            fail(new OutcomeUnknownException("a write exceeded a limit of etcd and may have been applied: status="
                    + EtcdErrors.describe(status) + ", " + details()
                    + "; if the database is full, compact and defragment it, then run 'etcdctl alarm disarm'"));
        } else {
            failRejected(status);
        }
    }
}
