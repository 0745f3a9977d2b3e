package io.tidemark.coordination.postgres;

import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnOp;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.coordination.spi.PendingCalls;
import io.tidemark.coordination.spi.RemoteSession;

/** The call that applies a {@link Txn}. */
final class Commit extends Call.Write<TxnResult> {
    private final Txn txn;

    Commit(CallThread thread, PendingCalls calls, Txn txn, Location location) {
        super(
                thread,
                calls,
                txn,
                txn.ops().stream().map(op -> Operation.of(op, location)).toList());
        this.txn = txn;
        for (TxnOp op : txn.ops()) {
            if (op.kind() == TxnOp.Kind.CREATE_EPHEMERAL
                    && !(op.session() instanceof RemoteSession session && session.belongsTo(calls))) {
                throw new IllegalArgumentException("ephemeral key names a session of another client: key=" + op.key()
                        + ", session=" + op.session());
            }
        }
    }

    @Override
    void prepare() {
        for (TxnOp op : txn.ops()) {
            if (op.kind() == TxnOp.Kind.CREATE_EPHEMERAL && op.session().state().isFinal()) {
                fail(((RemoteSession) op.session()).endedException());
            }
        }
    }

    @Override
    void complete(Store.Outcome outcome) {
        if (outcome.isCommitted()) {
            settle(new TxnResult.Committed(
                    outcome.number(),
                    txn.ops().stream().map(op -> version(op, outcome)).toList()));
        } else if (outcome.kind().equals("EXPIRED")) {
            RemoteSession owner =
                    (RemoteSession) txn.ops().get((int) outcome.number()).session();
            owner.expired();
            fail(owner.endedException());
        } else {
            settle(new TxnResult.Conflict((int) outcome.number(), TxnResult.Kind.valueOf(outcome.kind())));
        }
    }

    private static Version version(TxnOp op, Store.Outcome outcome) {
        return switch (op.kind()) {
            case CREATE, CREATE_EPHEMERAL -> new Version(outcome.number(), outcome.number(), outcome.token());
            case UPDATE -> new Version(op.expected().createRevision(), outcome.number(), outcome.token());
            case DELETE, CHECK -> op.expected();
        };
    }
}
