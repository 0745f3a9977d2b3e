package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.client.Client;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.DeleteRecordsCall;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.EpochSearch;
import io.tidemark.client.internal.agent.PreparedAppendCall;
import io.tidemark.client.internal.consumer.BatchReader;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads and appends to the partitions that a restore fills. */
final class RestoreTargets implements AutoCloseable {
    /** Covers a failover, like a producer's delivery timeout. */
    private static final long TIMEOUT_NS = TimeUnit.MINUTES.toNanos(2);

    private static final int DELETIONS_MAX = 256;

    private final Client client;
    private final BatchReader reader;
    private final ClientAgent.Context context;

    RestoreTargets(Client client) {
        this.client = client;
        this.reader = Leaders.openReader(client, IsolationLevel.READ_UNCOMMITTED);
        this.context = reader.context();
    }

    static void requireFits(TopicDescription existing, TopicBackup topic) {
        if (existing.partitions().size() > topic.partitions().size()) {
            throw new BackupException(
                    "the topic has more partitions than in the backup, so its keys would belong to others: topic="
                            + existing.name() + ", partitions="
                            + existing.partitions().size() + ", inBackup="
                            + topic.partitions().size() + "; delete the topic first",
                    null);
        }
    }

    Map<TopicPartition, Long> ends(TopicDescription topic) {
        return reader.consumer()
                .readBarrier(topic.partitions().stream()
                        .map(partition -> new TopicPartition(topic.name(), partition.partition()))
                        .toList());
    }

    /** Raises the log starts of many partitions at once, so that the brokers store them in one checkpoint. */
    void deleteBefore(Map<TopicPartition, Long> starts) {
        final Map<String, TopicDescription> topics = new HashMap<>();
        final ArrayDeque<CompletableFuture<Long>> running = new ArrayDeque<>();
        starts.forEach((name, start) -> {
            final TopicDescription topic = topics.computeIfAbsent(
                    name.topic(), unknown -> context.agent().awaitFreshTopic(unknown, 0, TIMEOUT_NS));
            if (running.size() == DELETIONS_MAX) {
                context.agent().await(running.remove());
            }
            final long deadlineNs = context.clock().nanoTime() + TIMEOUT_NS;
            final DeleteRecordsCall call =
                    new DeleteRecordsCall(topic, name.partition(), 0, start, context.metadata(), deadlineNs);
            context.agent().execute(() -> context.calls().add(call));
            running.add(call.result());
        });
        running.forEach(context.agent()::await);
    }

    /** Returns whether any partition has had a record. One that is offline matters only if no other has. */
    boolean haveHadRecords(List<TopicDescription> topics) {
        final List<TopicPartition> led = topics.stream()
                .flatMap(topic -> topic.partitions().stream()
                        .filter(partition -> partition.leader() >= 0)
                        .map(partition -> new TopicPartition(topic.name(), partition.partition())))
                .toList();
        // Unlike a barrier, a high watermark needs no min ISR, but it may be stale.
        return (!led.isEmpty() && anyAboveZero(reader.consumer().endOffsets(led)))
                || topics.stream().anyMatch(topic -> anyAboveZero(ends(topic)));
    }

    private static boolean anyAboveZero(Map<TopicPartition, Long> ends) {
        return ends.values().stream().anyMatch(end -> end > 0);
    }

    CompletableFuture<PreparedAppendCall.Outcome> append(TopicPartition name, UUID topicId, RecordBatch batch) {
        final long deadlineNs = context.clock().nanoTime() + TIMEOUT_NS;
        final PreparedAppendCall call = new PreparedAppendCall(name, topicId, batch, context, deadlineNs);
        context.agent().execute(() -> context.calls().add(call));
        return call.result();
    }

    /** Returns the leader epoch of a restored record. A search gives up before a failover ends, so it is repeated. */
    int epochBefore(TopicPartition name, long offset) {
        for (long left = TIMEOUT_NS / EpochSearch.TIMEOUT_NS; left > 0; left--) {
            final int epoch = await(context.agent().inspect(() -> {
                context.metadata().borrow(name.topic());
                return EpochSearch.epochBefore(context, name, offset);
            }));
            if (epoch >= 0) {
                return epoch;
            }
        }
        // Retention may have deleted the record since its settings were restored.
        return -1;
    }

    <T> T await(CompletableFuture<T> result) {
        return context.agent().await(result);
    }

    /**
     * Checks that a restore has written a log up to an offset. It appends only at the end of its own batches, so the
     * last batch decides.
     */
    void requireRestored(TopicPartition name, UUID topicId, long endOffset) {
        final LastBatch last = new LastBatch();
        try (BatchReader single = Leaders.openReader(client, IsolationLevel.READ_UNCOMMITTED)) {
            single.assign(Map.of(name, new BatchReader.Position(topicId, endOffset - 1, -1, GroupOffset.UNCHECKED)));
            single.poll(TIMEOUT_NS, last);
        }
        // The last step of a restore may have deleted all records below the partition's start.
        if (last.failure instanceof OffsetOutOfRangeException range && range.logStartOffset() == endOffset) {
            return;
        }
        if (last.isRestored == null) {
            throw last.failure != null
                    ? last.failure
                    : new TidemarkException(ErrorCode.REQUEST_TIMED_OUT, "the partition cannot be read: " + name, null);
        }
        if (!last.isRestored) {
            throw foreignWrite(name, endOffset);
        }
    }

    static BackupException foreignWrite(TopicPartition name, long endOffset) {
        return new BackupException(
                "a producer has written to a topic whose restore is unfinished: partition=" + name + ", endOffset="
                        + endOffset + "; stop the topic's producers, save their records if you need them, delete the"
                        + " topic, and restore it again",
                null);
    }

    private static final class LastBatch implements BatchReader.Handler {
        private @Nullable Boolean isRestored;
        private @Nullable TidemarkException failure;

        @Override
        public void onBatch(TopicPartition name, RecordBatch batch, boolean isAborted) {
            if (isRestored == null) {
                isRestored = BatchPacker.hasPacked(batch) || batch.isLost();
            }
        }

        @Override
        public void onFailure(TopicPartition name, TidemarkException cause) {
            failure = cause;
        }
    }

    @Override
    public void close() {
        reader.close();
    }
}
