package io.tidemark.coordination.etcd;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.Status;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.TooLargeException;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import java.util.List;
import java.util.Optional;

/**
 * Commits transactions. One is resent, with its conditions merged differently, only after a member confirms that it was
 * not applied. Confined to the loop.
 */
final class EtcdTransactions {
    private static final int ATTEMPTS_MAX = 16;

    private final EtcdContext context;
    private final EtcdRequests requests;

    EtcdTransactions(EtcdContext context, EtcdRequests requests) {
        this.context = context;
        this.requests = requests;
    }

    void commit(EtcdCall<TxnResult> call, Txn txn, List<EtcdSession> owners) {
        new Attempts(call, txn, owners).next();
    }

    private final class Attempts implements EtcdRequests.Receiver<TxnResponse> {
        private final EtcdCall<TxnResult> call;
        private final List<EtcdSession> owners;
        private final TxnPlan plan;
        private int attempts;

        Attempts(EtcdCall<TxnResult> call, Txn txn, List<EtcdSession> owners) {
            this.call = call;
            this.owners = owners;
            this.plan = new TxnPlan(txn, context.keys());
        }

        void next() {
            Optional<EtcdSession> ended =
                    owners.stream().filter(owner -> owner.state().isFinal()).findFirst();
            if (ended.isPresent()) {
                call.fail(ended.get().endedException());
                return;
            }
            attempts++;
            if (attempts > ATTEMPTS_MAX) {
                call.fail(new CoordinationException("keys adjacent to those of a transaction kept being created:"
                        + " attempts=" + ATTEMPTS_MAX + ", txn=" + call + "; nothing was applied"));
                return;
            }
            try {
                requests.send(call, KVGrpc.getTxnMethod(), plan.request(), this);
            } catch (TooLargeException tooLarge) {
                call.fail(tooLarge);
            }
        }

        @Override
        public void onResponse(TxnResponse response, long sentNs) {
            context.observeRevision(response.getHeader().getRevision());
            // A process that stalled past a session deadline must see the expiry before the successful commit.
            owners.forEach(EtcdSession::expireIfPastDeadline);
            Optional<TxnResult> decided = plan.decide(response);
            if (decided.isPresent()) {
                call.settle(decided.get());
            } else if (!call.isDone()) {
                next();
            }
        }

        @Override
        public boolean onRejected(Status status) {
            if (!EtcdErrors.isLeaseGone(status) || owners.isEmpty()) {
                return false;
            }
            if (owners.size() == 1) {
                owners.get(0).expiredAtServer();
            }
            call.fail(owners.get(0).endedException());
            return true;
        }
    }
}
