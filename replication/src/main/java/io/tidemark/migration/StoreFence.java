package io.tidemark.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.Txn;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import java.util.List;

/**
 * Keeps brokers of any version out of a store. One transaction writes three keys:
 *
 * <ul>
 * <li>The cluster id becomes a {@link StoreMarker}, which gives brokers the reason.
 * <li>The directory of registrations gets a value. A key with a value has no children, so either the fence or a
 * concurrent registration fails, even if the broker has already checked the cluster id.
 * <li>The controller epoch becomes unreadable.
 * </ul>
 */
final class StoreFence {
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
        Txn.Builder txn = Txn.builder();
        found.put(txn, MetadataKeys.CLUSTER_ID, marker.encode());
        found.put(txn, MetadataKeys.BROKER_IDS, marker.encode());
        found.put(
                txn, MetadataKeys.CONTROLLER_EPOCH, StoreMarker.fencedEpoch(found.find(MetadataKeys.CONTROLLER_EPOCH)));
        return new StoreFence(store, store.commit(txn.build()).versions());
    }

    /** A write that checks this version fails if another run has taken over or removed the fence. */
    Version markerVersion() {
        return markerVersion;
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
