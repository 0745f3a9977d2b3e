package io.tidemark.client.internal.admin;

import io.tidemark.client.ConsumerGroupLags;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.agent.MetadataReplyReader;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.PartitionId;
import io.tidemark.text.LogText;
import io.tidemark.wire.CompactedTopics;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.function.Supplier;

/**
 * Checks a topic before it gets more partitions. Keys are hashed over the new count, so from 3 to 4 partitions, three
 * of four keys move, while their earlier records stay.
 */
final class KeyMoves {
    private final ClusterReader reader;
    private final TopicDescription topic;

    KeyMoves(ClusterReader reader, TopicDescription topic) {
        this.reader = reader;
        this.topic = topic;
    }

    /** Throws if a tombstone could miss its key's value, or, without consent, if a key's records could overtake. */
    void requireHarmless(Supplier<MetadataReplyReader> allTopics, boolean allowsReordering) {
        final boolean isCompacted =
                topic.settings().getOrDefault(TopicConfig.CLEANUP_POLICY, "").contains(TopicConfig.COMPACT);
        if (allowsReordering && !isCompacted) {
            return;
        }
        final MetadataReplyReader metadata = allTopics.get();
        final ClusterReader.Progress<PartitionId> progress =
                reader.progress(UsageAdmin.online(metadata.cluster(), List.of(topic)));
        final boolean hasRecords = progress.highWatermarks().entrySet().stream()
                .anyMatch(end -> end.getValue() > progress.logStart(end.getKey()));
        if (!hasRecords
                && progress.highWatermarks().size() == topic.partitions().size()) {
            return;
        }
        if (isCompacted) {
            throw new TidemarkException(
                    hasRecords ? ErrorCode.INVALID_REQUEST : ErrorCode.NOT_LEADER,
                    CompactedTopics.whyNotEnlarged(topic.name(), hasRecords),
                    null);
        }
        requireAllRead(new LagAdmin(reader, metadata, List.of(topic)).read());
    }

    private void requireAllRead(ConsumerGroupLags lags) {
        for (ConsumerGroupLags.Group group : lags.groups()) {
            final Long lag = group.lag();
            if (lag == null || lag > 0) {
                throw needsConsent(
                        "group=" + LogText.escape(group.groupId()) + ", unread=" + (lag == null ? "unknown" : lag),
                        "pause the producers until the group has read everything");
            }
        }
        if (!lags.isComplete()) {
            throw needsConsent("a coordinator did not list its groups", "start the missing brokers");
        }
    }

    private TidemarkException needsConsent(String cause, String remedy) {
        return new TidemarkException(
                ErrorCode.INVALID_REQUEST,
                "no partitions were added, because a key's new records could overtake its unread ones: topic="
                        + topic.name() + ", " + cause + "; " + remedy + ", and try again. If the order of a key's"
                        + " records does not matter, pass --allow-reordering, or call addPartitionsAllowingReordering",
                null);
    }
}
