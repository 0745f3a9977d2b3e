package io.tidemark.client.internal.agent;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Builds the metadata of a small cluster with one topic, "t". */
public final class Snapshots {
    private Snapshots() {}

    public static PartitionDescription partition(int number, int leader, int leaderEpoch, int partitionEpoch) {
        return new PartitionDescription(
                number,
                leader,
                1,
                leaderEpoch,
                partitionEpoch,
                List.of(leader),
                List.of(),
                List.of(leader),
                1,
                NewTopic.Durability.REPLICATED,
                List.of(),
                List.of(),
                "");
    }

    static ClusterDescription cluster(int... ports) {
        final List<BrokerDescription> brokers = new ArrayList<>();
        for (int i = 0; i < ports.length; i++) {
            brokers.add(new BrokerDescription(i + 1, 1, "h", ports[i], "", false, 1));
        }
        return new ClusterDescription("c", 1, 1, brokers);
    }

    public static TopicDescription topic(UUID id, PartitionDescription... partitions) {
        return new TopicDescription("t", id, List.of(partitions), Map.of(), false);
    }

    /** Returns a client's view after it has received these states of the topic in order. */
    public static MetadataSnapshot after(TopicDescription... states) {
        MetadataSnapshot view = MetadataSnapshot.EMPTY;
        for (TopicDescription state : states) {
            view = view.with(cluster(1), List.of(state));
        }
        return view;
    }
}
