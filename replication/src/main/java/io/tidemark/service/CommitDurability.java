package io.tidemark.service;

import io.tidemark.image.BrokerRegistration;
import io.tidemark.image.ClusterImage;
import io.tidemark.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.TransactionRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a coordinator from acknowledging a change to the offsets of a fsynced topic while its own partition is less
 * durable than that topic, as it is until the controller has adapted it.
 */
final class CommitDurability {
    private static final int SINCE_SCHEMA_VERSION = 3;

    private CommitDurability() {}

    /** Returns why the request cannot be acknowledged under this state of the coordinator's partition, or null. */
    static @Nullable String shortfall(GroupRequest request, PartitionState own, ClusterImage image) {
        String found = null;
        if (request instanceof GroupRequest.Commit commit) {
            found = shortfall(commit.offsets(), own, image);
        } else if (request instanceof TransactionRequest.Add add) {
            found = shortfall(add.partitions(), own, image);
        } else if (request instanceof GroupRequest.DeleteOffsets delete) {
            found = shortfall(delete.offsets(), own, image);
        } else if (request instanceof GroupRequest.Delete && own.durability() != Durability.FSYNCED) {
            found = image.topics().stream()
                    .filter(CommitDurability::isFsynced)
                    .findFirst()
                    .map(CommitDurability::notFsynced)
                    .orElse(null);
        }
        return found == null || hasOlderController(image) ? null : found;
    }

    private static @Nullable String shortfall(List<GroupOffset> offsets, PartitionState own, ClusterImage image) {
        for (GroupOffset offset : offsets) {
            TopicState topic = image.topic(offset.topicId()).orElse(null);
            if (topic == null || !isFsynced(topic)) {
                continue;
            }
            if (own.durability() != Durability.FSYNCED) {
                return notFsynced(topic);
            }
            int replicas = replicas(topic, offset.partition(), image);
            int minIsr = Math.min(topic.minIsrOf(replicas), replicas);
            if (own.isr().size() < minIsr) {
                return "too few replicas are in sync for the offsets of a fsynced topic (topic=" + topic.name()
                        + ", minIsr=" + minIsr + ", inSync=" + own.isr().size()
                        + "); start the missing brokers, or lower that topic's min.isr";
            }
        }
        return null;
    }

    private static boolean isFsynced(TopicState topic) {
        return topic.durability().requiresFsync() && !topic.isInternal();
    }

    private static String notFsynced(TopicState topic) {
        return "the groups topic is not fsynced yet, as the offsets of a fsynced topic require (topic=" + topic.name()
                + ")";
    }

    private static int replicas(TopicState topic, int partition, ClusterImage image) {
        return partition < 0
                ? 1
                : image.partition(new PartitionId(topic.topicId(), partition))
                        .map(known -> known.state().assignment().size())
                        .orElse(1);
    }

    /** Such a controller never adapts the groups topic, so commits would stop until a rolling upgrade reaches it. */
    private static boolean hasOlderController(ClusterImage image) {
        BrokerRegistration controller = image.brokers().get(image.controllerBroker());
        return controller != null && controller.schemaVersion() < SINCE_SCHEMA_VERSION;
    }
}
