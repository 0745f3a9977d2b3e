package io.tidemark.backup.internal.restore;

import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.client.Admin;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.internal.listener.Progress;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.memory.Buffers;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.agrona.DirectBuffer;

/** Fits the groups' offsets, and the progress that listeners store with them, to the restored logs. */
final class RestoredOffsets {
    /** The source is the backup of the log that the group has read. After restores in a row, it can be an ancestor. */
    private record Stored(OffsetAndMetadata offset, PartitionBackup source, PartitionCopy restored) {}

    private final Map<String, Map<TopicPartition, Stored>> byGroup = new TreeMap<>();
    private final Map<PartitionBackup, NavigableMap<Integer, Long>> epochStarts = new HashMap<>();
    private final Map<String, UUID> topicIds = new HashMap<>();
    private final RecordBatch batch = new RecordBatch();

    /** Adds the source's offsets, which replace those added earlier. */
    void add(TopicBackup source, TopicBackup restored) {
        final int partitions =
                Math.min(source.partitions().size(), restored.partitions().size());
        for (TopicBackup.Commit commit : source.groupCommits()) {
            if (commit.partition() < partitions) {
                final PartitionBackup read = source.partitions().get(commit.partition());
                final PartitionCopy copy =
                        restored.partitions().get(commit.partition()).copy();
                final OffsetAndMetadata offset = new OffsetAndMetadata(Math.max(0, commit.offset()), commit.metadata());
                byGroup.computeIfAbsent(commit.group(), group -> new HashMap<>())
                        .put(read.name(), new Stored(offset, read, copy));
            }
        }
    }

    /** Returns the groups, sorted. */
    Set<String> groups() {
        return byGroup.keySet();
    }

    /** Notes the leader epochs of a chunk, because the restored log gets others. */
    void onChunk(PartitionBackup source, byte[] chunk) {
        final DirectBuffer buffer = Buffers.wrap(chunk);
        for (int at = 0; at < chunk.length; at += batch.sizeInBytes()) {
            batch.wrap(buffer, at, chunk.length - at);
            epochsOf(source).putIfAbsent(batch.leaderEpoch(), batch.baseOffset());
        }
    }

    private NavigableMap<Integer, Long> epochsOf(PartitionBackup source) {
        return epochStarts.computeIfAbsent(source, key -> new TreeMap<>());
    }

    /** Returns what to commit for a group, once the logs are complete. */
    Map<TopicPartition, OffsetAndMetadata> of(String group, Admin admin, RestoreTargets cluster) {
        final Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        byGroup.getOrDefault(group, Map.of()).forEach((name, stored) -> {
            final PartitionCopy read = stored.source.copy();
            final NavigableMap<Integer, Long> epochs = epochsOf(stored.source);
            // The last epoch may have only markers, which no chunk has.
            epochs.putIfAbsent(read.leaderEpoch(), read.endOffset());
            final Progress.RestoredLog log = new Progress.RestoredLog(
                    stored.source.topicId(),
                    topicIds.computeIfAbsent(
                            name.topic(), topic -> admin.describeTopic(topic).topicId()),
                    name.partition(),
                    stored.restored.startOffset(),
                    Math.min(read.endOffset(), stored.restored.endOffset()),
                    // A broken copy may have other records than the group has read, even in the same epoch.
                    read.isBroken() ? new TreeMap<>() : epochs);
            offsets.put(name, Progress.restored(stored.offset, log, offset -> cluster.epochBefore(name, offset)));
        });
        return offsets;
    }
}
