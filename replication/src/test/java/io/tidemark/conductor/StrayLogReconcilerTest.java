package io.tidemark.conductor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.controller.VirtualCluster;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StrayLogReconcilerTest {
    private static final UUID TOPIC = new UUID(1, 2);

    private final List<String> calls = new ArrayList<>();

    /** The broker's read of the metadata has seen neither the topic nor a tombstone. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeleteALogThatAStateListsOnlyIfItsTopicIsBeingDeleted(boolean isDeleted) {
        try (VirtualCluster cluster = new VirtualCluster()) {
            PartitionState state =
                    PartitionState.initial(List.of(1), List.of(new Replica(1, 7)), 1, Durability.REPLICATED, 1);
            cluster.put(
                    MetadataKeys.partitionState("t", new PartitionId(TOPIC, 0)),
                    new String(MetadataJson.encode(state), StandardCharsets.UTF_8));
            if (isDeleted) {
                cluster.put(MetadataKeys.tombstone(TOPIC), "{}");
            }
            CoordinationCalls conductor = new CoordinationCalls(cluster.queue("1"));
            StrayLogReconciler strays = new StrayLogReconciler(
                    1,
                    cluster.client("1"),
                    conductor,
                    recording(StrayLogReconciler.Directories.class),
                    new RoleDriver(1, conductor, null, null, null, null),
                    recording(StrayLogReconciler.Events.class));

            strays.compare(Set.of());
            cluster.settle();

            assertEquals(isDeleted ? List.of("delete", "leftoverDeleted") : List.of(), calls);
        }
    }

    private <T> T recording(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, all) -> {
            if (method.getName().equals("directories")) {
                return CompletableFuture.completedStage(Map.of(new TopicPartition("t", 0), TOPIC));
            }
            calls.add(method.getName());
            return CompletableFuture.completedStage(true);
        }));
    }
}
