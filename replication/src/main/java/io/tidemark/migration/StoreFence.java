package io.tidemark.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps brokers of any version out of a store. One transaction writes three keys:
 *
 * <ul>
 * <li>The cluster id becomes a {@link StoreMarker}, which gives brokers the reason.
 * <li>The directory of registrations gets a value. A key with a value has no children, so either the fence or a
 * concurrent registration fails, even if the broker has already checked the cluster id.
 * <li>The controller epoch gets a prefix that makes it unreadable. Otherwise a broker that predates markers would
 * bind a new data directory to the marker as its cluster id.
 * </ul>
 */
final class StoreFence {
    static final Set<Key> KEYS =
            Set.of(MetadataKeys.CLUSTER_ID, MetadataKeys.BROKER_IDS, MetadataKeys.CONTROLLER_EPOCH);

    private static final String EPOCH_PREFIX = "fenced by 'tidemark metadata' (see /cluster/id):";

    private final MetadataStore store;
    private final Version markerVersion;
    private final Version registrationsVersion;
    private final Version epochVersion;

    private StoreFence(MetadataStore store, List<Version> versions) {
        this.store = store;
        this.markerVersion = versions.get(0);
        this.registrationsVersion = versions.get(1);
        this.epochVersion = versions.get(2);
    }

    /** Fences the store, or takes over its fence so that writes of an earlier run that are still in flight fail. */
    static StoreFence install(MetadataStore store, StoreContents found, StoreMarker marker) {
        String epoch =
                controllerEpoch(found).map(value -> new String(value, UTF_8)).orElse("");
        Txn.Builder txn = Txn.builder();
        found.put(txn, MetadataKeys.CLUSTER_ID, marker.encode());
        found.put(txn, MetadataKeys.BROKER_IDS, marker.encode());
        found.put(txn, MetadataKeys.CONTROLLER_EPOCH, (EPOCH_PREFIX + epoch).getBytes(UTF_8));
        return new StoreFence(store, store.commit(txn.build()).versions());
    }

    /** The stored controller epoch without the prefix of a fence. */
    static Optional<byte[]> controllerEpoch(StoreContents contents) {
        return contents.find(MetadataKeys.CONTROLLER_EPOCH)
                .map(Entry::valueText)
                .filter(text -> !text.equals(EPOCH_PREFIX))
                .map(text -> text.replace(EPOCH_PREFIX, "").getBytes(UTF_8));
    }

    /** Starts a transaction that fails if another run has taken over or removed the fence. */
    Txn.Builder guardedTxn() {
        return Txn.builder().check(MetadataKeys.CLUSTER_ID, markerVersion);
    }

    /** Admits brokers again, with the cluster id and controller epoch of the snapshot. */
    void remove(MetadataSnapshot snapshot) {
        Txn.Builder txn = Txn.builder()
                .update(MetadataKeys.CLUSTER_ID, snapshot.clusterId().getBytes(UTF_8), markerVersion)
                .delete(MetadataKeys.BROKER_IDS, registrationsVersion);
        byte[] epoch = snapshot.entries().get(MetadataKeys.CONTROLLER_EPOCH);
        if (epoch == null) {
            txn.delete(MetadataKeys.CONTROLLER_EPOCH, epochVersion);
        } else {
            txn.update(MetadataKeys.CONTROLLER_EPOCH, epoch, epochVersion);
        }
        store.commit(txn.build());
    }
}
