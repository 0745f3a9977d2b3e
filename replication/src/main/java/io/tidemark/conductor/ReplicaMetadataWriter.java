package io.tidemark.conductor;

import io.tidemark.log.LogStore;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.ReplicaMetadata;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves {@link ReplicaMetadata} one file at a time, so that the fsyncs for a large topic do not delay other disk work.
 * Owned by the maintenance thread.
 */
final class ReplicaMetadataWriter {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaMetadataWriter.class);

    private final LogStore store;
    private final Map<TopicPartition, ReplicaMetadata> pending = new LinkedHashMap<>();
    private final Map<TopicPartition, ReplicaMetadata> failed = new LinkedHashMap<>();

    ReplicaMetadataWriter(LogStore store) {
        this.store = store;
    }

    void add(TopicPartition partition, ReplicaMetadata metadata) {
        pending.put(partition, metadata);
    }

    void retryFailed() {
        failed.forEach(pending::putIfAbsent);
    }

    void writeAll() {
        retryFailed();
        while (!pending.isEmpty()) {
            writeNext();
        }
    }

    /** Returns the number of files handled, 0 or 1. */
    int writeNext() {
        if (pending.isEmpty()) {
            return 0;
        }
        TopicPartition partition = pending.keySet().iterator().next();
        ReplicaMetadata metadata = Objects.requireNonNull(pending.get(partition));
        try {
            write(partition, metadata);
            failed.remove(partition);
        } catch (StorageException cause) {
            if (failed.isEmpty()) {
                LOG.warn(
                        "Cannot save the replica metadata of {}: {}; retrying at each checkpoint",
                        partition,
                        String.valueOf(cause.getMessage()));
            }
            failed.put(partition, metadata);
        }
        pending.remove(partition);
        return 1;
    }

    /** Never replaces newer values, or a file in an unsupported format. */
    private void write(TopicPartition partition, ReplicaMetadata metadata) {
        Optional<String> saved = store.replicas().replicaMetadata(partition);
        Optional<ReplicaMetadata> updated = saved.isEmpty()
                ? Optional.of(metadata)
                : saved.flatMap(ReplicaMetadata::decode)
                        .flatMap(old -> Optional.of(old.updatedBy(metadata)).filter(next -> !next.equals(old)));
        updated.ifPresent(next ->
                store.replicas().saveReplicaMetadata(partition, metadata.topic().topicId(), next.encode()));
    }
}
