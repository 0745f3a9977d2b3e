package io.tidemark.coordinator.service;

import io.tidemark.metadata.SlowestGroup;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneService;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Samples the cluster's groups while the lane leads records that wait only for their consumption, and gives each sample
 * to the {@link ConsumedTopic topics} (R43). Without such a topic it has no timer and sends nothing. Owned by the lane.
 */
final class ConsumedRetention {
    private static final long PAUSE_MIN_NS = 250_000_000L;

    /** The pause grows to this while samples find nothing to delete, as when a group has stopped. */
    private static final long PAUSE_MAX_NS = 2_000_000_000L;

    /** Adds two seconds for each MB of a sample, which limits the load on the coordinators. */
    private static final long PAUSE_PER_BYTE_NS = 2_000;

    private final GroupService.Shared shared;
    private final LaneContext context;
    private final LaneService.LedReplicas replicas;
    private final Map<UUID, ConsumedTopic> topics = new LinkedHashMap<>();
    private final Map<String, UUID> idsByName = new HashMap<>();
    private @Nullable GroupSample sample;
    private long updateAtNs = Long.MIN_VALUE;
    private long sampleAtNs = Long.MIN_VALUE;
    private long pauseNs = PAUSE_MIN_NS;

    ConsumedRetention(GroupService.Shared shared, LaneService.LedReplicas replicas) {
        this.shared = shared;
        this.context = shared.context();
        this.replicas = replicas;
    }

    /** A lane that leads a partition has other timers, with which it notices the first topic. */
    long deadlineNs() {
        if (sample != null) {
            return sample.deadlineNs();
        }
        return topics.isEmpty() ? Long.MAX_VALUE : updateAtNs;
    }

    void onTime(long nowNs) {
        GroupSample running = sample;
        if (running != null && running.pollEnd(nowNs)) {
            sample = null;
            endSample(running, nowNs);
        } else if (running == null && nowNs >= updateAtNs) {
            updateAtNs = nowNs + PAUSE_MIN_NS;
            ClusterImage image = context.image().get();
            if (!topics.isEmpty() || !image.consumedTopics().isEmpty()) {
                update(image, nowNs);
            }
        }
    }

    /** Returns null if the topic was deleted, or no longer has the setting. */
    private static @Nullable TopicState stateIn(ClusterImage image, ConsumedTopic topic) {
        return image.topic(topic.state().topicId())
                .filter(state -> state.config().deletesConsumed())
                .orElse(null);
    }

    private void update(ClusterImage image, long nowNs) {
        for (ConsumedTopic topic : List.copyOf(topics.values())) {
            if (stateIn(image, topic) == null) {
                topic.close();
                topics.remove(topic.state().topicId());
            }
        }
        idsByName.clear();
        for (TopicState state : image.consumedTopics()) {
            idsByName.put(state.name(), state.topicId());
            topics.computeIfAbsent(state.topicId(), id -> new ConsumedTopic(state))
                    .update(state, replicas, nowNs);
        }
        // A request would create the groups topic.
        TopicState groups = GroupService.groupsTopic(image);
        if (groups == null || topics.values().stream().noneMatch(ConsumedTopic::hasAgedRecords)) {
            pauseNs = PAUSE_MIN_NS;
            context.conductor().onSlowestGroups(context.config().lane(), Map.of());
        } else if (nowNs < sampleAtNs) {
            updateAtNs = Math.min(updateAtNs, sampleAtNs);
        } else {
            GroupSample next = new GroupSample(groups.topicId(), shared.requests(), shared.clock(), this::onGroup);
            topics.values().forEach(ConsumedTopic::beginSample);
            sample = next;
            next.start();
        }
    }

    /** A group belongs to the topics that its members subscribe to, and to those of which it has any offset. */
    private void onGroup(GroupReply description) {
        Map<UUID, Map<Integer, GroupOffset>> offsets = new HashMap<>();
        description.subscribedTopics().forEach(name -> addByName(name, offsets));
        for (GroupOffset offset : description.offsets()) {
            if (topics.containsKey(offset.topicId())) {
                offsets.computeIfAbsent(offset.topicId(), id -> new HashMap<>()).put(offset.partition(), offset);
            } else if (offset.isMissingTopic()) {
                addByName(offset.topic(), offsets);
            }
        }
        String group = description.group().group();
        offsets.forEach(
                (id, committed) -> Objects.requireNonNull(topics.get(id)).onGroup(group, committed));
    }

    private void addByName(String name, Map<UUID, Map<Integer, GroupOffset>> offsets) {
        UUID id = idsByName.get(name);
        if (id != null) {
            offsets.putIfAbsent(id, new HashMap<>());
        }
    }

    private void endSample(GroupSample ended, long nowNs) {
        ClusterImage current = context.image().get();
        Map<UUID, SlowestGroup> slowest = new HashMap<>();
        boolean hasConsumed = false;
        for (ConsumedTopic topic : topics.values()) {
            boolean isValid = ended.isComplete() && topic.state().equals(stateIn(current, topic));
            hasConsumed |= topic.endSample(isValid);
            if (isValid && topic.slowest().records() > 0) {
                slowest.put(topic.state().topicId(), topic.slowest());
            }
        }
        context.conductor().onSlowestGroups(context.config().lane(), slowest);
        pauseNs = hasConsumed ? PAUSE_MIN_NS : Math.min(PAUSE_MAX_NS, pauseNs + PAUSE_MIN_NS);
        sampleAtNs = nowNs + pauseNs + ended.bytes() * PAUSE_PER_BYTE_NS;
        updateAtNs = nowNs + PAUSE_MIN_NS;
    }
}
