package io.tidemark.kafka.records;

import io.tidemark.transport.ReplyMemory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
 */
final class FetchSession {
    private static final int ID = 1;
    private static final int PARTITION_BYTES = 192;
    private static final int TOPIC_BYTES = 256;
    private static final int PARTITIONS_MAX = 100_000;

    /** A version has either the name or the id. */
    private record Topic(String name, Uuid id) {}

    private static final class Cached {
        private FetchPartition request;
        private long highWatermark = -1;
        private long lastStable = -1;
        private long logStart = -1;

        Cached(FetchPartition request) {
            this.request = request;
        }
    }

    private final Map<Topic, Map<Integer, Cached>> topics = new LinkedHashMap<>();
    private ReplyMemory.@Nullable Account memory;
    private long chargedBytes;
    private int nextEpoch;
    private boolean hasIds;
    private boolean isIncremental;

    /** Applies a request to the session, and gives an incremental one all the partitions. */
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
        List<FetchTopic> all = new ArrayList<>(topics.size());
        topics.forEach((topic, partitions) -> all.add(new FetchTopic()
                .setTopic(topic.name)
                .setTopicId(topic.id)
                .setPartitions(partitions.values().stream()
                        .map(cached -> cached.request)
                        .toList())));
        request.setTopics(all);
        return Errors.NONE;
    }

    /** Returns false if the session was ended for lack of memory. */
    private boolean apply(FetchRequestData request, ReplyMemory.Account account) {
        for (FetchTopic wanted : request.topics()) {
            Map<Integer, Cached> partitions =
                    topics.computeIfAbsent(new Topic(wanted.topic(), wanted.topicId()), key -> new LinkedHashMap<>());
            wanted.partitions()
                    .forEach(each ->
                            partitions.computeIfAbsent(each.partition(), index -> new Cached(each)).request = each);
        }
        for (FetchRequestData.ForgottenTopic forgotten : request.forgottenTopicsData()) {
            Map<Integer, Cached> partitions = topics.get(new Topic(forgotten.topic(), forgotten.topicId()));
            if (partitions != null) {
                forgotten.partitions().forEach(partitions::remove);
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
        if (memory != null) {
            memory.add(-chargedBytes);
        }
        memory = null;
        chargedBytes = 0;
    }
}
