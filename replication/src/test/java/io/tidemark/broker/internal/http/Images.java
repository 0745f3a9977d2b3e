package io.tidemark.broker.internal.http;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntFunction;

/** Images of a cluster with the topic "orders" on brokers 1 to 3, of which broker 3 is down. */
final class Images {
    static final String MARKUP = "</script><img src=x onerror=\"window.injected=1\">'&amp;";
    private static final UUID TOPIC = new UUID(1, 1);

    private Images() {}

    static PartitionId id(int partition) {
        return new PartitionId(TOPIC, partition);
    }

    /** The first member of each ISR is the leader. */
    static ClusterImage of(int controller, int partitions, IntFunction<List<Integer>> isrs) {
        Map<Integer, BrokerRegistration> brokers = new HashMap<>();
        for (int id = 1; id <= 2; id++) {
            brokers.put(
                    id,
                    new BrokerRegistration(
                            id,
                            1,
                            1,
                            1,
                            "host",
                            id,
                            1,
                            MARKUP,
                            "",
                            BrokerRegistration.Status.RUNNING,
                            1,
                            null,
                            0,
                            0,
                            FileNames.CASE_SENSITIVE,
                            /* knowsLostEntries= */ false,
                            "0.9.0",
                            null));
        }
        ClusterImage.Builder image = ClusterImage.empty("cluster").toBuilder()
                .brokers(brokers)
                .controller(controller, 1)
                .topic(new TopicState("orders", TOPIC, partitions, 3, 2, Durability.REPLICATED));
        for (int i = 0; i < partitions; i++) {
            List<Replica> isr =
                    isrs.apply(i).stream().map(broker -> new Replica(broker, 1)).toList();
            PartitionState state = PartitionState.initial(List.of(1, 2, 3), isr, 2, Durability.REPLICATED, 1);
            image.partition(id(i), new VersionedState(state, new StateVersion(1, 1, 1)));
        }
        return image.build();
    }
}
