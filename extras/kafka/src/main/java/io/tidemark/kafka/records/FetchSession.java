package io.tidemark.kafka.records;

import io.tidemark.partition.PartitionId;
import io.tidemark.transport.ReplyMemory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The incremental fetch session of one connection (KIP-227): requests name only the partitions that have changed, and
 * so do replies. It counts against the reply budget, and is declined or ended if that has no room. Its id is valid only
 * on this connection.
 *
 * <p>A partition is <em>quiet</em> while the client knows its offsets, and has not moved from where its {@link
 * FetchState watch} is parked. A Fetch leaves it out until that watch ends, and so costs only what its other partitions
 * cost.
 */
final class FetchSession {
    private static final int ID = 1;
    private static final int PARTITION_BYTES = 256;
    private static final int TOPIC_BYTES = 256;
    private static final int PARTITIONS_MAX = 100_000;

    /** A version has either the name or the id. */
    record Topic(String name, Uuid id) {}

    /** A partition of the session: what the client last asked for, and what it was last told. */
    static final class Cached {
        private final Topic topic;
        private @Nullable PartitionId quietId;
        private FetchPartition request;
        private long highWatermark = -1;
        private long lastStable = -1;
        private long logStart = -1;

        private Cached(Topic topic, FetchPartition request) {
            this.topic = topic;
            this.request = request;
        }

        Topic topic() {
            return topic;
        }

        FetchPartition request() {
            return request;
        }
    }

    private final Map<Topic, Map<Integer, Cached>> topics = new LinkedHashMap<>();
    // Each partition is in one of these two.
    private final Set<Cached> active = new LinkedHashSet<>();
    private final Map<PartitionId, Cached> quiet = new LinkedHashMap<>();
    private ReplyMemory.@Nullable Account memory;
    private long chargedBytes;
    private int nextEpoch;
    private boolean hasIds;
    private boolean isIncremental;

    /** Applies a request to the session, and gives an incremental one all partitions that are not quiet. */
    Errors expand(FetchRequestData request, boolean usesIds, ReplyMemory.Account account) {
        isIncremental = request.sessionEpoch() > 0;
        if (!isIncremental) {
            close();
            if (request.sessionEpoch() == 0) {
                hasIds = usesIds;
                memory = account;
                apply(request, account);
            }
            return Errors.NONE;
        }
        if (memory == null || request.sessionId() != ID || usesIds != hasIds) {
            return Errors.FETCH_SESSION_ID_NOT_FOUND;
        }
        if (request.sessionEpoch() != nextEpoch) {
            return Errors.INVALID_FETCH_SESSION_EPOCH;
        }
        if (!apply(request, account)) {
            return Errors.FETCH_SESSION_ID_NOT_FOUND;
        }
        Map<Topic, FetchTopic> wanted = new LinkedHashMap<>();
        for (Cached cached : active) {
            wanted.computeIfAbsent(
                            cached.topic,
                            key -> new FetchTopic().setTopic(key.name).setTopicId(key.id))
                    .partitions()
                    .add(cached.request);
        }
        request.setTopics(new ArrayList<>(wanted.values()));
        return Errors.NONE;
    }

    int quietCount() {
        return quiet.size();
    }

    /** Does nothing unless the session has the partition. */
    void setQuiet(Topic topic, PartitionId id) {
        Cached cached = topics.getOrDefault(topic, Map.of()).get(id.partition());
        if (cached != null && quiet.putIfAbsent(id, cached) == null) {
            cached.quietId = id;
            active.remove(cached);
        }
    }

    /** Returns the partition if it was quiet until now. */
    @Nullable
    Cached wake(PartitionId id) {
        Cached cached = quiet.get(id);
        if (cached != null) {
            activate(cached);
        }
        return cached;
    }

    void wakeAll() {
        List.copyOf(quiet.values()).forEach(this::activate);
    }

    private void activate(Cached cached) {
        active.add(cached);
        quiet.remove(cached.quietId);
        cached.quietId = null;
    }

    /** Returns false if the session was ended for lack of memory. */
    private boolean apply(FetchRequestData request, ReplyMemory.Account account) {
        for (FetchTopic wanted : request.topics()) {
            Topic topic = new Topic(wanted.topic(), wanted.topicId());
            Map<Integer, Cached> partitions = topics.computeIfAbsent(topic, key -> new LinkedHashMap<>());
            // The partitions share one key, whose name is counted once.
            Topic key = partitions.isEmpty()
                    ? topic
                    : partitions.values().iterator().next().topic;
            for (FetchPartition each : wanted.partitions()) {
                Cached cached = partitions.computeIfAbsent(each.partition(), index -> new Cached(key, each));
                cached.request = each;
                activate(cached);
            }
        }
        for (FetchRequestData.ForgottenTopic forgotten : request.forgottenTopicsData()) {
            Map<Integer, Cached> partitions = topics.get(new Topic(forgotten.topic(), forgotten.topicId()));
            if (partitions != null) {
                forgotten.partitions().forEach(index -> forget(partitions.remove(index)));
            }
        }
        topics.values().removeIf(Map::isEmpty);
        long count = 0;
        long bytes = 0;
        for (Map.Entry<Topic, Map<Integer, Cached>> topic : topics.entrySet()) {
            count += topic.getValue().size();
            bytes += TOPIC_BYTES
                    + 2L * topic.getKey().name.length()
                    + (long) PARTITION_BYTES * topic.getValue().size();
        }
        // A session saves traffic, and must not take the memory that waiting needs.
        if (count > PARTITIONS_MAX || (bytes > chargedBytes && account.wouldBeShort(bytes - chargedBytes))) {
            close();
            return false;
        }
        account.add(bytes - chargedBytes);
        chargedBytes = bytes;
        nextEpoch = request.sessionEpoch() == Integer.MAX_VALUE ? 1 : request.sessionEpoch() + 1;
        return true;
    }

    private void forget(@Nullable Cached cached) {
        if (cached != null) {
            active.remove(cached);
            quiet.remove(cached.quietId);
        }
    }

    /** Sets the session id, and removes from an incremental reply what the client already knows. */
    FetchResponseData trim(FetchResponseData response) {
        if (memory == null) {
            return response;
        }
        if (!isIncremental && response.responses().isEmpty()) {
            close();
            return response;
        }
        response.responses().removeIf(topic -> {
            Map<Integer, Cached> partitions = topics.getOrDefault(new Topic(topic.topic(), topic.topicId()), Map.of());
            topic.partitions()
                    .removeIf(result -> !update(partitions.get(result.partitionIndex()), result) && isIncremental);
            return topic.partitions().isEmpty() && isIncremental;
        });
        return response.setSessionId(ID);
    }

    /** Returns whether the result has anything new. After an error, the next result counts as new too. */
    private static boolean update(@Nullable Cached cached, PartitionData result) {
        if (cached == null) {
            return true;
        }
        boolean isPlain = result.errorCode() == Errors.NONE.code()
                && result.preferredReadReplica() < 0
                && result.divergingEpoch().endOffset() < 0;
        boolean isNew = !isPlain
                || result.records().sizeInBytes() > 0
                || result.highWatermark() != cached.highWatermark
                || result.lastStableOffset() != cached.lastStable
                || result.logStartOffset() != cached.logStart;
        cached.highWatermark = isPlain ? result.highWatermark() : -1;
        cached.lastStable = result.lastStableOffset();
        cached.logStart = result.logStartOffset();
        return isNew;
    }

    void close() {
        topics.clear();
        active.clear();
        quiet.clear();
        if (memory != null) {
            memory.add(-chargedBytes);
        }
        memory = null;
        chargedBytes = 0;
    }
}
