package io.tidemark.coordination.zk;

import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnOp;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;

/**
 * Translates a transaction into a ZooKeeper multi and interprets the results. Not thread-safe.
 *
 * <p>A create becomes two operations: create an empty node, then set its data. Entry versions thus start at 1 while
 * directories stay at 0, so an entry's version never matches a directory. An empty directory at the same path is
 * deleted first.
 */
final class MultiPlan {
    static final int NO_OP = -1;

    private static final int ANY_VERSION = -1;
    private static final int FIRST_VERSION = 0;
    private static final byte[] NO_DATA = {};

    private final Txn txn;
    private final ZkPaths paths;
    private final ZkAcl acl;
    private final Set<Integer> replaced = new HashSet<>();
    /** Maps each ZooKeeper operation to the index of its transaction operation. */
    private final List<Integer> owners = new ArrayList<>();

    MultiPlan(Txn txn, ZkPaths paths, ZkAcl acl) {
        this.txn = txn;
        this.paths = paths;
        this.acl = acl;
    }

    /** Makes the create at this index delete a directory first. The multi fails if the directory is not empty. */
    void replaceDirectory(int index) {
        replaced.add(index);
    }

    void keepDirectory(int index) {
        replaced.remove(index);
    }

    List<Op> ops() {
        owners.clear();
        List<Op> ops = new ArrayList<>();
        for (int i = 0; i < txn.ops().size(); i++) {
            addOps(ops, i);
            while (owners.size() < ops.size()) {
                owners.add(i);
            }
        }
        return ops;
    }

    private void addOps(List<Op> ops, int index) {
        TxnOp op = txn.ops().get(index);
        String path = paths.path(op.key());
        switch (op.kind()) {
            case CREATE, CREATE_EPHEMERAL -> {
                if (replaced.contains(index)) {
                    ops.add(Op.delete(path, ANY_VERSION));
                }
                CreateMode mode = op.kind() == TxnOp.Kind.CREATE ? CreateMode.PERSISTENT : CreateMode.EPHEMERAL;
                ops.add(Op.create(path, NO_DATA, acl.entry(), mode));
                ops.add(Op.setData(path, op.value(), FIRST_VERSION));
            }
            case UPDATE -> ops.add(Op.setData(path, op.value(), nodeVersion(op.expected())));
            case DELETE -> ops.add(Op.delete(path, nodeVersion(op.expected())));
            case CHECK -> ops.add(Op.check(path, nodeVersion(op.expected())));
        }
    }

    /** Converts a token to a node version. Invalid tokens become one that never matches, since -1 would match any. */
    private static int nodeVersion(Version expected) {
        long token = expected.casToken();
        return token >= 0 && token < Integer.MAX_VALUE ? (int) token : Integer.MAX_VALUE;
    }

    /** Returns the transaction index of the failed operation, or {@link #NO_OP}. */
    int failedOp(List<OpResult> results) {
        for (int i = 0; i < results.size() && i < owners.size(); i++) {
            if (results.get(i) instanceof OpResult.ErrorResult error && error.getErr() != Code.OK.intValue()) {
                return owners.get(i);
            }
        }
        return NO_OP;
    }

    TxnResult committed(long revision, List<OpResult> results) {
        List<Version> versions = new ArrayList<>();
        for (int i = 0; i < txn.ops().size(); i++) {
            TxnOp op = txn.ops().get(i);
            boolean writes = op.kind() != TxnOp.Kind.DELETE && op.kind() != TxnOp.Kind.CHECK;
            versions.add(writes ? written(results.get(owners.lastIndexOf(i))) : op.expected());
        }
        return new TxnResult.Committed(revision, versions);
    }

    private static Version written(OpResult result) {
        if (result instanceof OpResult.SetDataResult set) {
            return NodeReader.version(set.getStat());
        }
        throw new IllegalStateException("unexpected result type for a ZooKeeper write: result=" + result);
    }
}
