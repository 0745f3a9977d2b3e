package io.tidemark.migration;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.move.Store;
import io.tidemark.move.StoreCopy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/** The Tidemark keys read from the named store, with their versions, including ephemeral keys and any fence. */
record StoreContents(String store, SortedMap<Key, Entry> entries) {
    static boolean covers(Key key) {
        return StoreKeys.ROOTS.stream().anyMatch(root -> root.equals(key) || root.isAncestorOf(key));
    }

    Optional<Entry> find(Key key) {
        return Optional.ofNullable(entries.get(key));
    }

    Optional<StoreMarker> marker() {
        return StoreMarker.of(find(MetadataKeys.CLUSTER_ID));
    }

    /** The real cluster id, also of a fenced store. */
    Optional<String> clusterId() {
        return find(MetadataKeys.CLUSTER_ID).map(StoreMarker::clusterIdOf);
    }

    /** Whether nothing would be overwritten. A rejected broker of an earlier version leaves an unused cluster id. */
    boolean isEmpty() {
        return entries.keySet().stream().allMatch(MetadataKeys.CLUSTER_ID::equals);
    }

    /** The persistent keys as they would be without a fence. */
    MetadataSnapshot snapshot() {
        String clusterId = clusterId()
                .orElseThrow(() -> new MigrationException("the store holds no cluster: store=" + store + ", missing="
                        + MetadataKeys.CLUSTER_ID + "; check the URI and its path"));
        return new MetadataSnapshot(clusterId, values());
    }

    /** The entries of {@link #snapshot}, also of a store without a cluster id. */
    Map<Key, byte[]> values() {
        return StoreCopy.valuesOf(entries);
    }

    void requireStoppedBrokers() {
        List<Key> live = entries.values().stream()
                .filter(entry -> entry.ownerSessionId().isPresent())
                .map(Entry::key)
                .toList();
        if (!live.isEmpty()) {
            throw new MigrationException("brokers are still running: store=" + store + ", registrations=" + live
                    + "; stop all brokers, and after a crash or a restore wait until their sessions expire");
        }
    }

    /** Adds a write that succeeds only if the key is still as it was read. */
    void put(Txn.Builder txn, Key key, byte[] value) {
        Store.put(txn, key, value, entries.get(key));
    }
}
