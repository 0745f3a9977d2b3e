package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.RunningCluster.Handler;
import io.tidemark.jmh.cluster.RunningCluster.Instance;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;

/** A listener container of Spring for Apache Kafka, which only {@link ClusterType#SPRING} has on its class path. */
final class SpringListener implements ConsumerRebalanceListener {
    private final Set<Integer> owned = ConcurrentHashMap.newKeySet();

    private SpringListener() {}

    static Instance start(String bootstrap, String topic, String protocol, Handler handler) {
        Map<String, Object> config =
                Map.of("bootstrap.servers", bootstrap, "group.protocol", protocol, "auto.offset.reset", "earliest");
        SpringListener rebalances = new SpringListener();
        MessageListener<byte[], byte[]> records = record -> handler.handle(record.partition(), record.offset());
        ContainerProperties properties = new ContainerProperties(topic);
        properties.setGroupId(topic);
        properties.setConsumerRebalanceListener(rebalances);
        properties.setMessageListener(records);
        var container = new KafkaMessageListenerContainer<>(
                new DefaultKafkaConsumerFactory<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer()),
                properties);
        container.start();
        return new Instance(() -> Set.copyOf(rebalances.owned), () -> {
            CompletableFuture<Boolean> stopped = new CompletableFuture<>();
            container.stop(() -> stopped.complete(true));
            stopped.join();
        });
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
        assigned.forEach(each -> owned.add(each.partition()));
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
        revoked.forEach(each -> owned.remove(each.partition()));
    }
}
