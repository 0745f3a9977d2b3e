package io.tidemark.kafka;

import static io.tidemark.kafka.KafkaFixture.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The replicas of topics that Kafka's admin client creates before a second broker starts. */
@Tag("slow")
class TopicReplicasTest {
    private static void awaitTwoReplicas(KafkaFixture cluster, String topic, int partitions) {
        await(
                "two replicas of " + topic,
                () -> cluster.client().admin().describeTopic(topic).partitions().stream()
                                .filter(partition -> partition.assignment().size() == 2)
                                .count()
                        == partitions);
    }

    /** Returns min ISR and the default replication factor, as the first broker describes them. */
    private static List<String> brokerDefaults(Admin admin) throws Exception {
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
        Config config =
                admin.describeConfigs(List.of(broker)).values().get(broker).get();
        return List.of(
                config.get("min.insync.replicas").value(),
                config.get("default.replication.factor").value());
    }

    @Test
    void aBrokerDescribesTheMinIsrInEffectAndKeepsItWhenItsPeerIsDown(@TempDir Path root) throws Exception {
        try (KafkaFixture cluster = KafkaFixture.start(root, 1);
                Admin admin = Admin.create(cluster.properties())) {
            assertEquals(List.of("1", "1"), brokerDefaults(admin));
            admin.createTopics(List.of(new NewTopic("orders", Optional.of(1), Optional.empty())))
                    .all()
                    .get();
            assertEquals(List.of("1", "1"), brokerDefaults(admin));
            cluster.add(root, config -> {});
            awaitTwoReplicas(cluster, "orders", 1);
            assertEquals(List.of("2", "2"), brokerDefaults(admin));

            cluster.stop(2, Broker::close);
            await(
                    "one broker",
                    () -> cluster.client().admin().describeCluster().brokers().size() == 1);
            assertEquals(List.of("2", "1"), brokerDefaults(admin));
        }
    }

    @Test
    void aSingleBrokerWhoseTopicsWaitForMoreBrokersDescribesItsSettings(@TempDir Path root) throws Exception {
        try (KafkaFixture cluster = KafkaFixture.start(root, 1, config -> config.defaultReplicationFactor(3));
                Admin admin = Admin.create(cluster.properties())) {
            assertEquals(List.of("2", "3"), brokerDefaults(admin));
        }
    }

    @Test
    void topicsGrowWaitAndFollowTheirReassignments(@TempDir Path root) throws Exception {
        try (KafkaFixture cluster = KafkaFixture.start(root, 1);
                Admin admin = Admin.create(cluster.properties())) {
            var created = admin.createTopics(List.of(
                    new NewTopic("default", Optional.of(2), Optional.empty()), new NewTopic("raised", 1, (short) 1)));
            created.all().get();
            assertEquals(1, created.replicationFactor("default").get());
            var waiting = admin.createTopics(List.of(new NewTopic("explicit", 1, (short) 2)));
            cluster.add(root, config -> {});
            assertEquals(2, waiting.replicationFactor("explicit").get());
            awaitTwoReplicas(cluster, "default", 2);

            admin.alterPartitionReassignments(Map.of(
                            new TopicPartition("raised", 0), Optional.of(new NewPartitionReassignment(List.of(1, 2)))))
                    .all()
                    .get();
            awaitTwoReplicas(cluster, "raised", 1);
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.TOPIC, "raised"),
                            List.of(new AlterConfigOp(
                                    new ConfigEntry("min.insync.replicas", "2"), AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
            admin.createPartitions(Map.of("raised", NewPartitions.increaseTo(2)))
                    .all()
                    .get();
            awaitTwoReplicas(cluster, "raised", 2);
        }
    }
}
