package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.Gap;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.Origin;
import io.tidemark.backup.internal.store.Origins;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.backup.internal.store.RestoreMark;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Runner;
import io.tidemark.text.LogText;
import io.tidemark.wire.BatchSizeLimit;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries a plan out. Each step can be repeated, and the marks stay until the last one is done. Single use. */
public final class RestoreRun implements ChunkScan.Sink {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreRun.class);
    private static final int LOST_MAX = 1_000;
    private static final int REPORT_BYTES = 1 << 20;
    private static final int GROWN_REPLICAS = 3;

    private static final String DURABILITY = "durability";
    private static final String FLUSH_MESSAGES = "flush.messages";
    private static final long FSYNC_NS_MAX = TimeUnit.MINUTES.toNanos(2);
    private static final long FSYNC_POLL_NS = TimeUnit.MILLISECONDS.toNanos(20);

    /** With these, a topic accepts every record as it is, and deletes none. */
    private static final Map<String, String> WHILE_LOADING = Map.of(
            "cleanup.policy",
            "none",
            "retention.consumed.ms",
            "",
            "max.message.bytes",
            Integer.toString(BatchSizeLimit.HIGHEST_BYTES),
            "message.timestamp.type",
            "CreateTime",
            "message.timestamp.before.max.ms",
            Long.toString(Long.MAX_VALUE),
            "message.timestamp.after.max.ms",
            Long.toString(Long.MAX_VALUE));

    private final Admin admin;
    private final RestorePlan plan;
    private final RemoteLog.Progress progress;
    private final RestoreTargets targets;
    private final Loader loader;
    private final long totalBytes;
    /** The targets that the user had created as fsynced, and that stay so. */
    private final Set<String> wereFsynced = new HashSet<>();

    private long doneBytes;
    private long reportedBytes;

    public RestoreRun(Client client, RestorePlan plan, RemoteLog.Progress progress) {
        this.admin = client.admin();
        this.plan = plan;
        this.progress = progress;
        this.targets = new RestoreTargets(client);
        this.loader = new Loader(targets);
        this.totalBytes = plan.picks().stream()
                .mapToLong(pick -> pick.topic().sizeBytes())
                .sum();
    }

    public Restore.Result run() {
        final RestoreRequest request = plan.request();
        final Restore.Result result;
        try (targets;
                loader;
                BackupStore store = BackupStore.open(request.location())) {
            result = restore(store);
        } catch (BackupException e) {
            throw request.isOnlyIfEmpty() ? IfEmpty.explained(request, e) : e;
        }
        if (request.isOnlyIfEmpty()) {
            IfEmpty.warnOfRestore(plan);
        }
        return result;
    }

    private Restore.Result restore(BackupStore store) {
        final Map<TopicPartition, OffsetAndMetadata> marks = new HashMap<>();
        final Map<String, RestoreMark> earlier = RestoreMark.readAll(admin);
        final int brokers = admin.describeCluster().brokers().size();
        for (Selection.Pick pick : plan.picks()) {
            prepare(pick, brokers, plan.markOf(pick).equals(earlier.get(pick.target())));
            marks.put(new TopicPartition(pick.target(), 0), plan.markOf(pick).toOffset());
        }
        admin.alterConsumerGroupOffsets(RestoreMark.GROUP, marks);
        final List<Gap> lost = new ArrayList<>();
        plan.picksByCluster().forEach((clusterId, picks) -> {
            try (JournalReader reader = new JournalReader(store, clusterId)) {
                lost.addAll(new NeededChunks(reader, picks).scan(this));
            }
        });
        final long records = loader.finish();
        plan.picks().forEach(pick -> awaitFsync(pick.target()));
        targets.deleteBefore(logStarts());
        plan.picks().forEach(this::complete);
        plan.groups().forEach(group -> commit(group, plan.offsets().of(group, admin, targets)));
        final Origin origin = plan.origin();
        if (origin != null) {
            storeOrigin(store, origin.endedAt(System.currentTimeMillis()));
        }
        admin.deleteConsumerGroupOffsets(RestoreMark.GROUP, marks.keySet());
        progress.update(totalBytes, totalBytes);
        return new Restore.Result(records, lost.stream().limit(LOST_MAX).toList());
    }

    /** A restore needs no right to write to the location, unless the service compares itself with it at each start. */
    private void storeOrigin(BackupStore store, Origin origin) {
        final Origins origins = new Origins(store);
        try {
            origins.add(plan.targetId(), origin);
        } catch (BackupException e) {
            if (plan.request().isOnlyIfEmpty() && plan.request().cluster().isEmpty()) {
                throw new BackupException(
                        "the restore cannot store which cluster it continues: " + e.getMessage()
                                + "; make the location writable, or free space there, and start again",
                        e);
            }
            LOG.warn(
                    "the restore cannot store which cluster it continues, so if this cluster gets a backup at the same"
                            + " location, later restores will ask for --cluster: {}",
                    LogText.escapeWhole(String.valueOf(e.getMessage())));
            return;
        }
        try {
            origins.trim();
        } catch (BackupException e) {
            LOG.debug("the origins of earlier restores cannot be deleted: location={}", store.location(), e);
        }
    }

    /** Creates or adjusts a topic, and finds out what an earlier run has written. */
    private void prepare(Selection.Pick pick, int brokers, boolean isMarked) {
        final TopicBackup topic = pick.topic();
        final Map<String, String> settings = new HashMap<>(topic.config().settings());
        settings.putAll(WHILE_LOADING);
        final boolean isCreated = create(pick, settings, brokers);
        final TopicDescription existing = admin.describeTopic(pick.target());
        Map<TopicPartition, Long> ends = Map.of();
        if (!isCreated) {
            RestoreTargets.requireFits(existing, topic);
            // The plan may be old, and a topic that is in use must keep its settings.
            ends = targets.ends(existing);
            for (Map.Entry<TopicPartition, Long> end : ends.entrySet()) {
                final PartitionCopy copy =
                        topic.partitions().get(end.getKey().partition()).copy();
                if (end.getValue() > (isMarked ? copy.endOffset() : 0)) {
                    throw RestoreTargets.foreignWrite(end.getKey(), end.getValue());
                }
                if (end.getValue() > 0) {
                    targets.requireRestored(end.getKey(), existing.topicId(), end.getValue());
                }
            }
            if (!isMarked && isFsynced(existing)) {
                wereFsynced.add(pick.target());
            }
            settings.put(DURABILITY, "fsynced");
            alter(pick.target(), settings);
            if (existing.partitions().size() < topic.partitions().size()) {
                // Each record returns to the partition that it had.
                admin.addPartitionsAllowingReordering(
                        pick.target(), topic.partitions().size(), List.of());
            }
        }
        for (PartitionBackup partition : topic.partitions()) {
            final TopicPartition name =
                    new TopicPartition(pick.target(), partition.name().partition());
            loader.add(partition, name, existing.topicId(), ends.getOrDefault(name, 0L));
        }
    }

    private boolean create(Selection.Pick pick, Map<String, String> settings, int brokers) {
        final TopicBackup.Config config = pick.topic().config();
        final NewTopic.Builder topic = NewTopic.builder(pick.target())
                .partitions(pick.topic().partitions().size())
                .durability(NewTopic.Durability.FSYNCED)
                .ifNotExists();
        final boolean grows = config.replicas() == 0 || config.replicas() > brokers;
        if (!grows) {
            topic.replicationFactor(config.replicas());
        }
        topic.minIsr(Math.min(config.minIsr(), grows ? GROWN_REPLICAS : config.replicas()));
        settings.forEach((key, value) -> {
            if (!value.isEmpty()) {
                topic.setting(key, value);
            }
        });
        try {
            return admin.createTopic(topic.build());
        } catch (TidemarkException e) {
            // The topic exists, and the appends wait for its replicas.
            if (e.reason() != ErrorCode.REPLICAS_NOT_READY) {
                throw e;
            }
            return true;
        }
    }

    private void alter(String topic, Map<String, String> settings) {
        try {
            admin.alterTopic(topic, settings);
        } catch (TidemarkException e) {
            if (e.reason() != ErrorCode.NO_CHANGE && e.reason() != ErrorCode.REPLICAS_NOT_READY) {
                throw e;
            }
        }
    }

    @Override
    public void onChunk(PartitionBackup partition, RecordCursor record) {
        final byte[] chunk = Objects.requireNonNull(record.value());
        plan.offsets().onChunk(partition, chunk);
        loader.onChunk(partition, chunk);
        doneBytes += record.valueLength();
        if (doneBytes - reportedBytes >= REPORT_BYTES) {
            reportedBytes = doneBytes;
            progress.update(doneBytes, totalBytes);
        }
    }

    @Override
    public void onLost(PartitionBackup partition, Gap gap, String problem) {
        if (!plan.request().acceptsLoss() && loader.lacks(partition, gap.toOffset())) {
            throw new BackupException(
                    NeededChunks.lossOf(gap, problem)
                            + "; the restore is unfinished, and 'tidemark backup verify' lists everything that is lost."
                            + " Put the object back and run it again, continue without those records with"
                            + " --accept-loss, or delete the unfinished topics and choose another point",
                    null);
        }
        loader.onLost(partition, gap.fromOffset(), gap.toOffset());
    }

    private static boolean isFsynced(TopicDescription topic) {
        return topic.partitions().stream().allMatch(each -> each.durability() == NewTopic.Durability.FSYNCED);
    }

    /**
     * Every topic is fsynced while it loads. Otherwise a power failure could keep the origin and the removal of the
     * marks, and lose the records. An existing topic shows that change only when its replicas have fsynced their logs.
     */
    private void awaitFsync(String topic) {
        final long startNs = System.nanoTime();
        while (!isFsynced(admin.describeTopic(topic))) {
            if (System.nanoTime() - startNs > FSYNC_NS_MAX) {
                throw new BackupException(
                        "the restored records are not on disk yet: topic=" + topic
                                + "; check its replicas with 'tidemark topic describe', and run the restore again",
                        null);
            }
            Runner.pause(FSYNC_POLL_NS);
        }
    }

    private Map<TopicPartition, Long> logStarts() {
        final Map<TopicPartition, Long> starts = new HashMap<>();
        for (Selection.Pick pick : plan.picks()) {
            for (PartitionBackup partition : pick.topic().partitions()) {
                if (partition.copy().startOffset() > 0) {
                    starts.put(
                            new TopicPartition(pick.target(), partition.name().partition()),
                            partition.copy().startOffset());
                }
            }
        }
        return starts;
    }

    private void complete(Selection.Pick pick) {
        final Map<String, String> settings = new HashMap<>();
        WHILE_LOADING
                .keySet()
                .forEach(key ->
                        settings.put(key, pick.topic().config().settings().getOrDefault(key, "")));
        if (plan.keepsConsumed(pick)) {
            settings.put("retention.consumed.ms", "");
        }
        // A backup made while flush.messages=1 took effect has both that and replicated, which would conflict.
        final String flushMessages = pick.topic().config().settings().getOrDefault(FLUSH_MESSAGES, "");
        if (pick.topic().config().durability() == NewTopic.Durability.REPLICATED
                && (flushMessages.isEmpty() || Long.parseLong(flushMessages) >= Integer.MAX_VALUE)
                && !wereFsynced.contains(pick.target())) {
            settings.putAll(Map.of(DURABILITY, "replicated", FLUSH_MESSAGES, flushMessages));
        }
        alter(pick.target(), settings);
    }

    private void commit(String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
        try {
            admin.alterConsumerGroupOffsets(group, offsets);
        } catch (TidemarkException e) {
            if (e.reason() == ErrorCode.NON_EMPTY_GROUP) {
                throw RestorePlan.runningGroups(List.of(LogText.escape(group)));
            }
            throw e;
        }
    }
}
