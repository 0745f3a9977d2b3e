package io.tidemark.client.internal.consumer;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.text.LogText;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.RebalanceMark;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Detects that a topic of a group was created, enlarged, deleted or is no longer denied. Client thread only. */
final class WatchedTopics {
    private static final Logger LOG = LoggerFactory.getLogger(WatchedTopics.class);
    private static final long WARN_NS = 10_000_000_000L;

    private final Metadata metadata;
    private final String group;
    private Set<String> topics = Set.of();
    private Set<String> denied = Set.of();
    private Set<String> readable = Set.of();
    private RebalanceMark allowed = RebalanceMark.NONE;
    private int forcedRebalances;
    private Map<String, String> remembered = Map.of();
    private @Nullable MetadataSnapshot checked;
    private long mark;
    private long warnAtNs;

    WatchedTopics(Metadata metadata, String group, long nowNs) {
        this.metadata = metadata;
        this.group = group;
        this.warnAtNs = nowNs;
    }

    /** Replaces the topics and requests their metadata. */
    void refresh(Set<String> names) {
        topics = names;
        names.forEach(metadata::add);
        mark = metadata.mark();
        metadata.refreshNow();
    }

    /** Returns whether the last {@link #refresh} has completed. */
    boolean isFresh() {
        if (metadata.mark() == mark) {
            // The retry of an older refresh may have consumed the request.
            metadata.refreshNow();
        }
        return metadata.refreshesSince(mark) > 0;
    }

    /** Sets aside the topics on which the client has no right, until the next call. */
    void setAsideDenied() {
        denied = topics.stream().filter(metadata::isDenied).collect(Collectors.toSet());
        readable =
                topics.stream().filter(topic -> !denied.contains(topic)).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the topics that were not set aside, to which the member subscribes. */
    Set<String> readable() {
        return readable;
    }

    /** With a hash of the metadata in the subscription, any member that sees new partitions causes a rebalance. */
    byte[] subscription() {
        return ConsumerProtocol.encodeSubscription(readable, remember() + forcedRebalances, allowed);
    }

    /** Sets the mark of the next subscriptions. */
    void allow(RebalanceMark rebalances) {
        allowed = rebalances;
    }

    /** Makes the next subscription differ from the last. */
    void forceRebalance() {
        forcedRebalances++;
    }

    /** Returns the failure for one of these topics that is set aside, or null. */
    @Nullable
    AuthorizationException denial(Collection<String> names) {
        return names.stream()
                .filter(denied::contains)
                .findFirst()
                .map(topic -> metadata.denial(Right.READ, ResourceType.TOPIC, topic))
                .orElse(null);
    }

    int partitionCount(String topic) {
        return metadata.isGone(topic) ? 0 : metadata.view().partitionCount(topic);
    }

    /** Makes the current metadata the baseline of {@link #hasChanged}, and returns a hash of it. */
    int remember() {
        remembered = idsAndCounts();
        return remembered.hashCode();
    }

    /** Returns whether the baseline lacks the topic. */
    boolean wasMissing(String topic) {
        return !remembered.containsKey(topic);
    }

    /** Also keeps the metadata fresh, and warns about missing topics. */
    boolean hasChanged(long nowNs) {
        if (topics.size() == remembered.size() + denied.size()) {
            metadata.markInUse();
        } else {
            metadata.poll();
            warnOfMissing(nowNs);
        }
        if (checked == metadata.view()) {
            return false;
        }
        checked = metadata.view();
        // A failed lookup by another user of the client removes a topic from the refreshes.
        topics.forEach(metadata::add);
        return !remembered.equals(idsAndCounts()) || !denied.stream().allMatch(metadata::isDenied);
    }

    private void warnOfMissing(long nowNs) {
        if (Deadlines.passed(nowNs, warnAtNs)) {
            warnAtNs = Deadlines.after(nowNs, WARN_NS);
            LOG.warn(
                    "subscribed topics do not exist: group={}, topics={}; they are read once they are created",
                    LogText.escape(group),
                    topics.stream()
                            .filter(topic -> wasMissing(topic) && !denied.contains(topic))
                            .map(LogText::escape)
                            .toList());
        }
    }

    private Map<String, String> idsAndCounts() {
        final Map<String, String> existing = new HashMap<>();
        for (String name : topics) {
            final TopicDescription topic = metadata.view().topic(name);
            if (topic != null && !metadata.isGone(name) && !denied.contains(name)) {
                existing.put(name, topic.topicId() + "/" + topic.partitions().size());
            }
        }
        return existing;
    }
}
