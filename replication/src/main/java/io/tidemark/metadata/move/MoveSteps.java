package io.tidemark.metadata.move;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.MoveRecord;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.StoreMarker;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The steps of a live move that the command and any broker may take. Each can be repeated. */
public final class MoveSteps {
    private MoveSteps() {}

    /** Reads the record of the last move out of a store. */
    public static CompletableFuture<Optional<MoveRecord>> record(Store source) {
        return source.get(StoreKeys.MOVE).thenApply(found -> found.map(MoveRecord::decode));
    }

    /** Aborts whichever move is in progress, and yields the last record. A committed move is left unchanged. */
    public static CompletableFuture<Optional<MoveRecord>> abort(Store source, String reason) {
        return abort(source, null, reason);
    }

    /** Aborts only the given operation, or any for null. */
    public static CompletableFuture<Optional<MoveRecord>> abort(
            Store source, @Nullable String operation, String reason) {
        return source.get(StoreKeys.MOVE).thenCompose(found -> {
            Optional<MoveRecord> move = found.map(MoveRecord::decode);
            if (move.isEmpty()
                    || move.get().phase().isFinal()
                    || (operation != null && !operation.equals(move.get().operation()))) {
                return completedFuture(move);
            }
            MoveRecord aborted = move.get().aborted(reason);
            Txn.Builder txn = Txn.builder()
                    .update(StoreKeys.MOVE, aborted.encode(), found.get().version());
            return addUnmarking(source, aborted.operation(), StoreMarker.Kind.MOVING, txn)
                    .thenCompose(isMarked -> source.tryCommit(txn))
                    .thenCompose(result -> result.isCommitted()
                            ? completedFuture(Optional.of(aborted))
                            : abort(source, aborted.operation(), reason));
        });
    }

    /** Admits brokers to the target. The caller must have read in the source that this operation is committed. */
    public static CompletableFuture<Boolean> open(Store target, String operation) {
        Txn.Builder txn = Txn.builder();
        return addUnmarking(target, operation, StoreMarker.Kind.IMPORTING, txn)
                .thenCompose(isMarked -> isMarked
                        ? target.tryCommit(txn)
                                .thenCompose(result ->
                                        result.isCommitted() ? completedFuture(true) : open(target, operation))
                        : completedFuture(false));
    }

    /** If the store has that marker, adds the writes that restore its cluster id and controller epoch. */
    private static CompletableFuture<Boolean> addUnmarking(
            Store store, String operation, StoreMarker.Kind kind, Txn.Builder txn) {
        return store.get(MetadataKeys.CLUSTER_ID).thenCompose(id -> {
            Optional<StoreMarker> marker = StoreMarker.of(id)
                    .filter(found -> found.kind() == kind && found.operation().equals(operation));
            if (marker.isEmpty()) {
                return completedFuture(false);
            }
            return store.get(MetadataKeys.CONTROLLER_EPOCH).thenApply(fenced -> {
                byte[] epoch = fenced.flatMap(StoreMarker::epochOf).orElse(null);
                Version version = fenced.map(Entry::version).orElse(null);
                StoreFence.unmark(
                        txn, marker.get().clusterId(), id.orElseThrow().version(), epoch, version);
                return true;
            });
        });
    }
}
