package io.tidemark.metadata.move;

import static io.tidemark.metadata.MetadataKeys.BROKER_IDS;
import static io.tidemark.metadata.MetadataKeys.CLUSTER_ID;
import static io.tidemark.metadata.MetadataKeys.CONTROLLER_EPOCH;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.StoreMarker;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps brokers of any version out of a store. One transaction writes three keys:
 *
 * <ul>
 * <li>The cluster id becomes a {@link StoreMarker}, which gives brokers the reason.
 * <li>The directory of registrations gets a value. A key with a value has no children, so either the fence or a
 * concurrent registration fails, even if the broker has already checked the cluster id.
 * <li>The controller epoch becomes unreadable.
 * </ul>
 *
 * <p>An instance is the fence of a stopped cluster. A live move and a repair use only {@link #mark} and
 * {@link #unmark}, without the second key, because their stores have registrations.
 *
 * @param marker a write that checks this version fails if another run has taken over or removed the fence
 */
public record StoreFence(String clusterId, Version marker, Version registrations, Version epoch) {
    /** Fences the store, or takes over its fence so that writes of an earlier run that are still in flight fail. */
    public static CompletableFuture<StoreFence> install(Store store, StoreContents found, StoreMarker marker) {
        return store.commit(mark(found, found, marker, CLUSTER_ID, BROKER_IDS).build())
                .thenApply(TxnResult.Committed::versions)
                .thenApply(keys -> new StoreFence(marker.clusterId(), keys.get(0), keys.get(1), keys.get(2)));
    }

    /** Returns the writes that put the marker into the keys, and the fenced controller epoch of the source after it. */
    public static Txn.Builder mark(StoreContents found, StoreContents source, StoreMarker marker, Key... keys) {
        Txn.Builder txn = Txn.builder();
        for (Key key : keys) {
            found.put(txn, key, marker.encode());
        }
        return putFencedEpoch(txn, found, source);
    }

    static Txn.Builder putFencedEpoch(Txn.Builder txn, StoreContents found, StoreContents source) {
        return found.put(txn, CONTROLLER_EPOCH, StoreMarker.fencedEpoch(source.find(CONTROLLER_EPOCH)));
    }

    /**
     * Adds the writes that restore the cluster id and the controller epoch.
     *
     * @param epoch null if the cluster never had a controller
     * @param fenced the version of the stored epoch, or null if there is none
     */
    public static Txn.Builder unmark(
            Txn.Builder txn, String clusterId, Version marker, byte @Nullable [] epoch, @Nullable Version fenced) {
        txn.update(CLUSTER_ID, clusterId.getBytes(UTF_8), marker);
        if (fenced == null) {
            return epoch == null ? txn : txn.create(CONTROLLER_EPOCH, epoch);
        }
        return epoch == null ? txn.delete(CONTROLLER_EPOCH, fenced) : txn.update(CONTROLLER_EPOCH, epoch, fenced);
    }

    /** Writes the values and keeps the fence. A rerun continues an interrupted run. */
    public CompletableFuture<?> copy(Store store, Map<Key, byte[]> values, Consumer<String> progress) {
        return store.readAll().thenCompose(found -> {
            found.requireStoppedBrokers(MoveFailure::new);
            return new StoreCopy(store, marker, found.entries(), progress).write(values);
        });
    }

    /** Writes the values, reads them back and admits brokers again. */
    public CompletableFuture<?> copyAndRemove(Store store, Map<Key, byte[]> values, Consumer<String> progress) {
        return copy(store, values, progress)
                .thenRun(() -> progress.accept("verifying " + store))
                .thenCompose(done -> store.readAll())
                .thenCompose(found -> {
                    StoreCopy.differences(values, found.entries()).findFirst().ifPresent(key -> {
                        throw new MoveFailure("the store differs from what was written: store=" + store + ", key=" + key
                                + "; stop other writers and run the command again");
                    });
                    Txn.Builder txn = unmark(Txn.builder(), clusterId, marker, values.get(CONTROLLER_EPOCH), epoch);
                    return store.commit(txn.delete(BROKER_IDS, registrations).build());
                });
    }
}
