package io.tidemark.conductor.session;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnOp;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.move.Store;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A store as brokers use it. Thread-safe.
 *
 * <p>Each write first checks that the cluster id is unchanged, so marking the store stops all writes, also those in
 * flight. The store's revision base is added to all revisions, so they increase across moves. A write that expects a
 * version of an earlier store conflicts without being sent, because its token could match by chance.
 */
final class StoreBinding {
    private final Store store;
    private final long base;
    /** The last cluster id that was not a marker. */
    private volatile @Nullable Entry guard;

    /** The cluster id and the revision base of a store. */
    record Header(Optional<Entry> id, long base) {
        /** The base is read last, because it is written before the store is opened. */
        static CompletableFuture<Header> read(Store store) {
            return store.get(MetadataKeys.CLUSTER_ID)
                    .thenCompose(id -> store.get(StoreKeys.REVISION_BASE)
                            .thenApply(base -> new Header(id, MetadataJson.numberOf(base))));
        }

        Optional<StoreMarker> marker() {
            return StoreMarker.of(id);
        }

        boolean isOpenFor(String clusterId) {
            return id.isPresent() && id.get().valueText().equals(clusterId);
        }
    }

    StoreBinding(Store store, Header header) {
        this.store = store;
        this.base = header.base();
        this.guard = header.marker().isEmpty() ? header.id().orElse(null) : null;
    }

    Store store() {
        return store;
    }

    /** Returns false if the cluster has left this store and returned since the binding was made. */
    boolean refresh(Header header) {
        if (header.base() == base && header.marker().isEmpty()) {
            guard = header.id().orElse(null);
        }
        return header.base() == base;
    }

    /** Adds a check of the cluster id, so that no write succeeds in a store that a move has frozen (R21). */
    CompletionStage<TxnResult> commit(Txn txn) {
        List<TxnOp> ops = txn.ops();
        for (int i = 0; i < ops.size(); i++) {
            if (hasVersion(ops.get(i)) && ops.get(i).expected().modRevision() < base) {
                return completedFuture(new TxnResult.Conflict(i, TxnResult.Kind.VERSION));
            }
        }
        if (ops.get(0).key().equals(MetadataKeys.CLUSTER_ID)) {
            // The first broker creates the cluster.
            return store.client().commit(txn);
        }
        Entry known = guard;
        return known == null ? renewGuard(txn, null) : send(txn, known);
    }

    private CompletionStage<TxnResult> send(Txn txn, Entry known) {
        Txn.Builder guarded = Txn.builder().check(MetadataKeys.CLUSTER_ID, known.version());
        txn.ops().forEach(op -> add(guarded, op));
        return store.client().commit(guarded.build()).thenCompose(result -> {
            if (result instanceof TxnResult.Conflict conflict) {
                return conflict.opIndex() == 0
                        ? renewGuard(txn, known)
                        : completedFuture(new TxnResult.Conflict(conflict.opIndex() - 1, conflict.kind()));
            }
            TxnResult.Committed done = (TxnResult.Committed) result;
            return completedFuture(new TxnResult.Committed(
                    done.revision() + base,
                    done.versions().stream().skip(1).map(this::raise).toList()));
        });
    }

    /** Nothing was applied. After an aborted move the cluster id has a new version, and the write is sent again. */
    private CompletionStage<TxnResult> renewGuard(Txn txn, @Nullable Entry known) {
        return Header.read(store)
                .handle((header, failure) -> {
                    boolean isUsable = failure == null
                            && header.id().isPresent()
                            && header.marker().isEmpty()
                            && (known == null || header.isOpenFor(known.valueText()))
                            && refresh(header);
                    if (!isUsable) {
                        throw new ConnectionLostException(
                                "the store accepts no writes while its metadata is moved or replaced: store=" + store);
                    }
                    return header.id().orElseThrow();
                })
                .thenCompose(id -> send(txn, id));
    }

    private static boolean hasVersion(TxnOp op) {
        return op.kind() != TxnOp.Kind.CREATE && op.kind() != TxnOp.Kind.CREATE_EPHEMERAL;
    }

    private void add(Txn.Builder txn, TxnOp op) {
        switch (op.kind()) {
            case CREATE -> txn.create(op.key(), op.value());
            case CREATE_EPHEMERAL ->
                txn.createEphemeral(op.key(), op.value(), ((SpanningSession) op.session()).current());
            case UPDATE -> txn.update(op.key(), op.value(), shift(op.expected(), -base));
            case DELETE -> txn.delete(op.key(), shift(op.expected(), -base));
            case CHECK -> txn.check(op.key(), shift(op.expected(), -base));
        }
    }

    private static Version shift(Version version, long by) {
        return new Version(version.createRevision() + by, version.modRevision() + by, version.casToken());
    }

    long raise(long revision) {
        return revision + base;
    }

    Version raise(Version version) {
        return shift(version, base);
    }

    Entry raise(Entry entry) {
        return base == 0
                ? entry
                : new Entry(entry.key(), entry.value(), raise(entry.version()), entry.ownerSessionId());
    }

    Listing raise(Listing listing) {
        return base == 0
                ? listing
                : new Listing(
                        raise(listing.revision()),
                        listing.entries().stream().map(this::raise).toList());
    }

    Change raise(Change change) {
        return change instanceof Change.Put put
                ? new Change.Put(raise(put.entry()))
                : new Change.Deleted(change.key(), raise(change.revision()));
    }
}
