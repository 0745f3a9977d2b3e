package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnOp;
import io.tidemark.coordination.TxnResult;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.data.ACL;

/**
 * Commits transactions as ZooKeeper multis. One is resent only after a server confirms that it was not applied and the
 * cause is fixable: a missing parent, or an empty directory at the path of a new entry. Confined to the loop.
 */
final class ZkTransactions {
    private static final int ATTEMPTS_MAX = 16;

    private final ZkContext context;
    private final SharedConnection shared;

    ZkTransactions(ZkContext context, SharedConnection shared) {
        this.context = context;
        this.shared = shared;
    }

    /** The connection on which a transaction is sent. */
    interface Route {
        void whenUp(ZkHandle.Waiter next);

        void onNoReply(RevisionClient source);

        void committed(long revision);
    }

    Route sharedRoute() {
        return new Route() {
            @Override
            public void whenUp(ZkHandle.Waiter next) {
                shared.whenUp(next);
            }

            @Override
            public void onNoReply(RevisionClient source) {
                shared.onNoReply(source);
            }

            @Override
            public void committed(long revision) {
                // Reads use the same connection, so they already see this revision.
            }
        };
    }

    void commit(ZkCall<TxnResult> call, Txn txn, Route route) {
        new Attempts(call, txn, route).start();
    }

    private final class Attempts implements ZkHandle.Waiter {
        private final ZkCall<TxnResult> call;
        private final Txn txn;
        private final Route route;
        private final MultiPlan plan;
        private int attempts;

        Attempts(ZkCall<TxnResult> call, Txn txn, Route route) {
            this.call = call;
            this.txn = txn;
            this.route = route;
            this.plan = new MultiPlan(txn, context.paths(), context.security().acl());
        }

        void start() {
            if (attempts >= ATTEMPTS_MAX) {
                call.fail(new CoordinationException("the directories of a transaction kept changing:" + " attempts="
                        + attempts + ", txn=" + txn + "; nothing was applied"));
                return;
            }
            attempts++;
            route.whenUp(this);
        }

        @Override
        public boolean isDone() {
            return call.isDone();
        }

        @Override
        public void reject(CoordinationException cause) {
            call.fail(cause);
        }

        @Override
        public void run(RevisionClient client) {
            call.markSent();
            client.multi(plan.ops(), reply -> decided(client, reply));
        }

        private void decided(RevisionClient client, Reply<List<OpResult>> reply) {
            if (!reply.isReplied()) {
                route.onNoReply(client);
                call.failNoReply();
                return;
            }
            List<OpResult> results = reply.value();
            if (reply.isOk() && results != null) {
                route.committed(reply.revision());
                call.settle(plan.committed(reply.revision(), results));
                return;
            }
            if (!ZkErrors.provesNotApplied(reply.code())) {
                call.failInconclusive(reply.code());
                return;
            }
            call.markNotApplied();
            int failed = results == null ? MultiPlan.NO_OP : plan.failedOp(results);
            if (call.isDone()) {
                return;
            }
            if (failed == MultiPlan.NO_OP) {
                call.failRejected(reply.code());
            } else {
                failedAt(client, failed, reply.code());
            }
        }

        private void failedAt(RevisionClient client, int index, Code code) {
            TxnOp op = txn.ops().get(index);
            boolean creates = creates(op);
            switch (code) {
                case BADVERSION -> inspectVersionMismatch(client, index);
                case NOCHILDRENFOREPHEMERALS -> conflict(index, TxnResult.Kind.NOT_A_LEAF);
                case NODEEXISTS -> inspectExisting(client, index);
                case NONODE -> {
                    if (creates) {
                        plan.keepDirectory(index);
                        createDirectories(client);
                    } else {
                        conflict(index, TxnResult.Kind.ABSENT);
                    }
                }
                case NOTEMPTY -> {
                    // A directory, which is not an entry.
                    conflict(index, creates ? TxnResult.Kind.NOT_A_LEAF : TxnResult.Kind.ABSENT);
                }
                case NOAUTH -> inspectDenied(client, index, creates);
                default -> call.failRejected(code);
            }
        }

        private void conflict(int index, TxnResult.Kind kind) {
            call.settle(new TxnResult.Conflict(index, kind));
        }

        /** Handles NODEEXISTS: the node is an entry, a non-empty directory, or an empty one that can be replaced. */
        private void inspectExisting(RevisionClient client, int index) {
            client.read(context.paths().path(txn.ops().get(index).key()), reply -> {
                ZkNode node = reply.value();
                if (node == null) {
                    onInspectionFailed(client, reply);
                } else if (node.isEntry()) {
                    conflict(index, TxnResult.Kind.EXISTS);
                } else if (node.stat().getNumChildren() > 0) {
                    conflict(index, TxnResult.Kind.NOT_A_LEAF);
                } else {
                    plan.replaceDirectory(index);
                    start();
                }
            });
        }

        /** Handles BADVERSION: the entry has changed, or the node is a directory. */
        private void inspectVersionMismatch(RevisionClient client, int index) {
            client.read(context.paths().path(txn.ops().get(index).key()), reply -> {
                ZkNode node = reply.value();
                boolean absent = reply.code() == Code.NONODE || (node != null && !node.isEntry());
                conflict(index, absent ? TxnResult.Kind.ABSENT : TxnResult.Kind.VERSION);
            });
        }

        /** Handles NOAUTH, caused either by the ACLs that separate entries from directories or by a foreign ACL. */
        private void inspectDenied(RevisionClient client, int index, boolean creates) {
            Key key = txn.ops().get(index).key();
            client.read(context.paths().path(creates ? key.parent() : key), reply -> {
                ZkNode node = reply.value();
                if (node == null) {
                    onInspectionFailed(client, reply);
                } else if (creates && node.isEntry() && !key.parent().isRoot()) {
                    conflict(index, TxnResult.Kind.NOT_A_LEAF);
                } else if (!creates && !node.isEntry()) {
                    conflict(index, TxnResult.Kind.ABSENT);
                } else {
                    call.failRejected(Code.NOAUTH);
                }
            });
        }

        /** Retries if the conflicting node has been deleted or the connection was lost. */
        private void onInspectionFailed(RevisionClient client, Reply<?> reply) {
            if (!reply.isReplied()) {
                route.onNoReply(client);
                start();
            } else if (reply.code() == Code.NONODE) {
                start();
            } else {
                call.failRejected(reply.code());
            }
        }

        private void createDirectories(RevisionClient client) {
            Set<String> paths = new LinkedHashSet<>();
            for (TxnOp op : txn.ops()) {
                if (creates(op)) {
                    paths.addAll(context.paths().directoriesAbove(op.key()));
                }
            }
            if (paths.isEmpty()) {
                start();
                return;
            }
            DirectoryReplies replies =
                    new DirectoryReplies(paths.size(), (path, code) -> directoriesCreated(client, path, code));
            for (String path : paths) {
                // Chroot nodes belong to the operator and persist. Other directories are removed when empty.
                CreateMode mode = context.paths().isChroot(path) ? CreateMode.PERSISTENT : CreateMode.CONTAINER;
                ZkAcl acl = context.security().acl();
                List<ACL> list = context.paths().isAboveChroot(path) ? acl.above() : acl.directory();
                client.createDirectory(path, list, mode, code -> {
                    if (code == Code.NOAUTH && context.paths().isChroot(path)) {
                        inspectDeniedChroot(client, path, replies);
                    } else {
                        replies.arrived(path, code);
                    }
                });
            }
        }

        /** ZooKeeper checks the parent's ACL first, so it denies creating a node that the operator has provided. */
        private void inspectDeniedChroot(RevisionClient client, String path, DirectoryReplies replies) {
            client.read(path, reply -> {
                Code code = switch (reply.code()) {
                    case OK, NOAUTH -> Code.NODEEXISTS;
                    case NONODE -> Code.NOAUTH;
                    default -> reply.code();
                };
                replies.arrived(path, code);
            });
        }

        private void directoriesCreated(RevisionClient client, String path, Code code) {
            switch (code) {
                case OK -> start();
                case CONNECTIONLOSS, SESSIONEXPIRED -> {
                    route.onNoReply(client);
                    start();
                }
                case NOAUTH -> inspectDeniedDirectory(client, path);
                case NOCHILDRENFOREPHEMERALS -> {
                    if (context.paths().isChroot(path)) {
                        call.failRejected(code);
                    } else {
                        conflict(firstBelow(path), TxnResult.Kind.NOT_A_LEAF);
                    }
                }
                default -> call.failRejected(code);
            }
        }

        /** Handles NOAUTH for a new directory: its parent is an entry or belongs to another user. */
        private void inspectDeniedDirectory(RevisionClient client, String path) {
            String parent = path.substring(0, path.lastIndexOf('/'));
            if (parent.isEmpty()
                    || context.paths().isChroot(path)
                    || context.paths().isChroot(parent)) {
                // Those nodes hold no entry, whatever their data.
                call.failRejected(Code.NOAUTH);
                return;
            }
            client.read(parent, reply -> {
                ZkNode node = reply.value();
                if (node == null) {
                    onInspectionFailed(client, reply);
                } else if (node.isEntry()) {
                    conflict(firstBelow(path), TxnResult.Kind.NOT_A_LEAF);
                } else {
                    call.failRejected(Code.NOAUTH);
                }
            });
        }

        private int firstBelow(String directory) {
            for (int i = 0; i < txn.ops().size(); i++) {
                TxnOp op = txn.ops().get(i);
                if (creates(op) && context.paths().directoriesAbove(op.key()).contains(directory)) {
                    return i;
                }
            }
            throw new IllegalStateException("no operation needs this directory: path=" + directory + ", txn=" + txn);
        }
    }

    private static boolean creates(TxnOp op) {
        return op.kind() == TxnOp.Kind.CREATE || op.kind() == TxnOp.Kind.CREATE_EPHEMERAL;
    }
}
