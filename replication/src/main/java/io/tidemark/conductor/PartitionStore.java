package io.tidemark.conductor;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads and writes single partition states, for changes that are safe without the controller or a registration. */
record PartitionStore(CoordinationCalls calls, Coordination coordination) {
    /** Reads the current state of a partition; empty if it does not exist. */
    void read(TopicState topic, PartitionId id, Consumer<Optional<StoredPartition>> then, Consumer<Throwable> failed) {
        get(
                MetadataKeys.partitionState(topic.name(), id),
                found -> then.accept(found.map(entry -> new StoredPartition(
                        topic,
                        id,
                        MetadataJson.decodePartition(entry.key().path(), entry.value()),
                        StoredPartition.stateVersion(entry.version())))),
                failed);
    }

    /** Replaces a partition state. The result is empty if the state has changed since it was read. */
    void write(
            StoredPartition from,
            PartitionState next,
            Consumer<Optional<StoredPartition>> then,
            Consumer<Throwable> failed) {
        Key key = MetadataKeys.partitionState(from.topic().name(), from.id());
        Txn txn = Txn.builder()
                .update(key, MetadataJson.encode(next), from.expected())
                .build();
        calls.then(
                coordination.commit(txn),
                result -> then.accept(
                        result instanceof TxnResult.Committed committed
                                ? Optional.of(
                                        from.with(next, committed.versions().get(0)))
                                : Optional.empty()),
                failed);
    }

    void get(Key key, Consumer<Optional<Entry>> then, Consumer<Throwable> failed) {
        calls.then(
                coordination.get(key, ReadMode.LINEARIZABLE),
                found -> {
                    try {
                        then.accept(found);
                    } catch (MetadataFormatException unreadable) {
                        failed.accept(unreadable);
                    }
                },
                failed);
    }
}
