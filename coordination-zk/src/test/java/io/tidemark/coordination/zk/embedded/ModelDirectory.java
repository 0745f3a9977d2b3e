package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.zk.embedded.EnsembleModel.Mutant;
import io.tidemark.coordination.zk.embedded.Identity.Copy;
import java.util.ArrayList;
import java.util.List;
import org.apache.zookeeper.server.util.ZxidUtils;

/** A member's directory in the {@link EnsembleModel}. Its host may crash before or after each write. */
final class ModelDirectory implements IdentityStore {
    /**
     * A transaction.
     *
     * @param id unique in the model
     * @param change a value of {@link Roster#CHANGE_KEY}, or null for any other write
     */
    @SuppressWarnings("ArrayRecordComponent") // A value is compared by identity, which stands for its version.
    record Write(long zxid, long id, byte[] change) {}

    List<Write> log = new ArrayList<>();
    long acceptedEpoch;
    long currentEpoch;
    Identity identity;
    boolean hasNewInode;

    /** Known only to the model: the ensemble that the data belongs to. */
    int origin;

    /** Known only to the model: the member had another directory, and has not taken a leader's data since. */
    boolean isReplaced;

    /** Known only to the model: a command has proposed to add the member with this directory. */
    boolean wasProposed;

    private final EnsembleModel model;

    ModelDirectory(EnsembleModel model) {
        this.model = model;
    }

    /** Returns a snapshot of the disk, which has the same inodes. */
    ModelDirectory snapshot() {
        ModelDirectory copy = new ModelDirectory(model);
        copy.log.addAll(log);
        copy.acceptedEpoch = acceptedEpoch;
        copy.currentEpoch = currentEpoch;
        copy.identity = identity;
        copy.hasNewInode = hasNewInode;
        copy.origin = origin;
        copy.isReplaced = isReplaced;
        return copy;
    }

    long lastZxid() {
        return zxidAt(log.size());
    }

    long zxidAt(int length) {
        return length == 0 ? 0 : log.get(length - 1).zxid();
    }

    /** Returns the last change of the list among the first transactions, or null. */
    byte[] changeWithin(int length) {
        for (int index = length - 1; index >= 0; index--) {
            if (log.get(index).change() != null) {
                return log.get(index).change();
            }
        }
        return null;
    }

    @Override
    public long epoch() {
        return Math.max(currentEpoch, ZxidUtils.getEpochFromZxid(lastZxid()));
    }

    @Override
    public Identity read() {
        boolean isCopied = hasNewInode && identity != null && identity.copy() == Copy.NO;
        return isCopied && !model.has(Mutant.COPY_NOT_DETECTED) ? identity.with(Copy.SUSPECTED) : identity;
    }

    @Override
    public void write(Identity next) {
        model.mayCrash();
        boolean keepsList = model.has(Mutant.LIST_NOT_STORED)
                && epoch() > 0
                && next.replaced().isEmpty();
        identity = keepsList ? next.with(next.own(), identity.roster()) : next;
        hasNewInode = false;
        model.checkStoredList(this);
        model.mayCrash();
    }

    @Override
    public String newId() {
        return model.has(Mutant.EVERY_DIRECTORY_HAS_THE_TOKEN) && epoch() == 0 ? "token" : "id-" + model.nextId();
    }
}
