package io.tidemark.migration;

import io.tidemark.coordination.Key;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.move.StoreContents;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The persistent metadata of one cluster, independent of any back end. Immutable. */
public final class MetadataSnapshot {
    private final String clusterId;
    private final SortedMap<Key, byte[]> entries;

    /** Takes ownership of the arrays. An entry for the cluster id is ignored. */
    MetadataSnapshot(String clusterId, Map<Key, byte[]> entries) {
        SortedMap<Key, byte[]> copy = new TreeMap<>(entries);
        copy.remove(MetadataKeys.CLUSTER_ID);
        this.clusterId = clusterId;
        this.entries = Collections.unmodifiableSortedMap(copy);
    }

    /** Returns the persistent keys of a store as they would be without a fence. */
    static MetadataSnapshot of(StoreContents found) {
        return new MetadataSnapshot(found.requireClusterId(MigrationException::new), found.values());
    }

    /**
     * Parses and validates an export.
     *
     * @param json the output of {@link #toJson}, in UTF-8 or UTF-16; it may have been reformatted
     * @return the snapshot
     * @throws MigrationException if the export is invalid
     */
    public static MetadataSnapshot fromJson(byte[] json) {
        return SnapshotJson.parse(json);
    }

    /** {@return the snapshot as JSON, one key per line} */
    public String toJson() {
        return SnapshotJson.format(this);
    }

    /** {@return the id of the cluster} */
    public String clusterId() {
        return clusterId;
    }

    /** {@return the number of topics, including internal ones} */
    public long topicCount() {
        return entries.entrySet().stream()
                .filter(entry ->
                        MetadataKeys.topicOf(entry.getKey()).isPresent() && !MetadataJson.isNoTopic(entry.getValue()))
                .count();
    }

    /** {@return the number of partitions of all topics} */
    public long partitionCount() {
        return entries.keySet().stream()
                .filter(key -> MetadataKeys.partitionOf(key).isPresent())
                .count();
    }

    /** Every key except the cluster id. Callers must not change the arrays. */
    SortedMap<Key, byte[]> entries() {
        return entries;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MetadataSnapshot that
                && clusterId.equals(that.clusterId)
                && entries.size() == that.entries.size()
                && entries.entrySet().stream()
                        .allMatch(entry -> Arrays.equals(entry.getValue(), that.entries.get(entry.getKey())));
    }

    @Override
    public int hashCode() {
        return 31 * clusterId.hashCode() + entries.keySet().hashCode();
    }

    @Override
    public String toString() {
        return "clusterId=" + clusterId + ", topics=" + topicCount() + ", partitions=" + partitionCount();
    }
}
