package io.tidemark.migration;

import io.tidemark.metadata.StoreMarker;
import io.tidemark.move.StoreCopy;

/** Makes a fenced store equal to a snapshot. A rerun continues an interrupted run. */
record SnapshotWriter(MetadataStore store, StoreFence fence, MigrationOptions options) {
    /** Replaces whatever was found, unless this is a dry run. The origin names the snapshot's source in messages. */
    static void replace(
            MetadataStore store,
            StoreContents found,
            MetadataSnapshot snapshot,
            String origin,
            MigrationOptions options) {
        found.requireStoppedBrokers();
        if (!options.dryRun()) {
            StoreMarker marker =
                    new StoreMarker(StoreMarker.Kind.IMPORTING, snapshot.clusterId(), StoreMarker.IMPORT, origin);
            new SnapshotWriter(store, StoreFence.install(store, found, marker), options).write(snapshot);
        }
    }

    /** Writes the snapshot, reads it back and removes the fence. */
    void write(MetadataSnapshot snapshot) {
        copy(snapshot);
        options.report("verifying " + store);
        StoreCopy.differences(snapshot.entries(), store.read().entries())
                .findFirst()
                .ifPresent(key -> {
                    throw new MigrationException("the store differs from what was written: store=" + store + ", key="
                            + key + "; stop other writers and run the command again");
                });
        fence.remove(snapshot);
    }

    /** Writes the snapshot and keeps the fence. */
    void copy(MetadataSnapshot snapshot) {
        StoreContents found = store.read();
        found.requireStoppedBrokers();
        store.await(requests -> new StoreCopy(requests, fence.markerVersion(), found.entries(), options::report)
                .write(snapshot.entries()));
    }
}
