package io.tidemark.migration;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The Tidemark keys read from the named store, with their versions, including ephemeral keys and any fence. */
record StoreContents(String store, SortedMap<Key, Entry> entries) {
    /** The subtrees that brokers use. Other keys may belong to the host application and are never touched. */
    static final List<Key> ROOTS = List.of(
            MetadataKeys.CLUSTER_ID.parent(),
            MetadataKeys.BROKER_IDS.parent(),
            MetadataKeys.ADMIN,
            MetadataKeys.CONTROLLER,
            MetadataKeys.CONTROLLER_EPOCH,
            MetadataKeys.PRODUCER_IDS);

    static boolean covers(Key key) {
        return ROOTS.stream().anyMatch(root -> root.equals(key) || root.isAncestorOf(key));
    }

    Optional<Entry> find(Key key) {
        return Optional.ofNullable(entries.get(key));
    }

    Optional<StoreMarker> marker() {
        return find(MetadataKeys.CLUSTER_ID).map(Entry::valueText).flatMap(StoreMarker::parse);
    }

    /** The real cluster id, also of a fenced store. */
    Optional<String> clusterId() {
        return marker().map(StoreMarker::clusterId)
                .or(() -> find(MetadataKeys.CLUSTER_ID).map(Entry::valueText));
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
        Map<Key, byte[]> values = new TreeMap<>();
        for (Entry entry : entries.values()) {
            if (entry.ownerSessionId().isEmpty() && !StoreFence.KEYS.contains(entry.key())) {
                values.put(entry.key(), entry.value());
            }
        }
        StoreFence.controllerEpoch(this).ifPresent(epoch -> values.put(MetadataKeys.CONTROLLER_EPOCH, epoch));
        return values;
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
        Entry old = entries.get(key);
        if (old == null) {
            txn.create(key, value);
        } else {
            txn.update(key, value, old.version());
        }
    }
}
