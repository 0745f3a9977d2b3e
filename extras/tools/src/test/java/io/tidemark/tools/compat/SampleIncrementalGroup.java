package io.tidemark.tools.compat;

import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.coordination.Await;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * {@code incremental.zip}: A broker with an incremental group of three members, which own a partition each. Two use
 * Kafka's consumer protocol: a static one that has stopped, and a running one with a pattern. The third is a running
 * native consumer. The broker is killed.
 */
final class SampleIncrementalGroup {
    private static final String TOPIC = "orders";
    private static final String GROUP = "billing";
    private static final int PARTITIONS = 3;
    private static final Duration POLL = Duration.ofMillis(10);

    private SampleIncrementalGroup() {}

    /** Leaves the members running, so the process must be killed. Each partition has one record left to read. */
    static void write(Path directory) throws Exception {
        Broker broker = start(directory);
        Client client = broker.client();
        client.admin().createTopic(TOPIC, PARTITIONS, 1);
        KafkaConsumer<String, String> stopped = staticMember(broker);
        KafkaConsumer<String, String> running = consumer(broker, Map.of("client.rack", "zone-1"));
        running.subscribe(new SubscriptionPattern("ord.*"));
        Consumer own = client.consumer(ConsumerConfig.builder()
                .groupId(GROUP)
                .sessionTimeout(Duration.ofMinutes(5))
                .build());
        own.subscribe(TOPIC);
        Await.until(() -> "a partition for each member", () -> {
            stopped.poll(POLL);
            running.poll(POLL);
            own.poll(POLL);
            return stopped.assignment().size() == 1
                    && running.assignment().size() == 1
                    && own.assignment().size() == 1;
        });
        sendToEachPartition(client, "read");
        for (KafkaConsumer<String, String> member : List.of(stopped, running)) {
            Await.until(() -> "a record", () -> !member.poll(POLL).isEmpty());
            member.commitSync();
        }
        Await.until(() -> "a record", () -> !own.poll(POLL).isEmpty());
        own.commit();
        int partition = stopped.assignment().iterator().next().partition();
        stopped.close();
        sendToEachPartition(client, "unread");
        Files.writeString(directory.resolve("next.txt"), "unread-" + partition);
        Files.write(directory.resolve("members.txt"), describe(broker));
        Files.write(directory.resolve("groups.txt"), SampleGroups.describe(client));
    }

    static Broker start(Path directory) {
        return Broker.start(SampleBroker.config(directory).kafkaPort(0).build());
    }

    static KafkaConsumer<String, String> staticMember(Broker broker) {
        KafkaConsumer<String, String> member = consumer(broker, Map.of("group.instance.id", "host-1"));
        member.subscribe(List.of(TOPIC));
        return member;
    }

    private static KafkaConsumer<String, String> consumer(Broker broker, Map<String, Object> further) {
        Map<String, Object> config = new HashMap<>(further);
        config.put("bootstrap.servers", broker.kafkaAddress().orElseThrow());
        config.put("group.id", GROUP);
        config.put("group.protocol", "consumer");
        config.put("auto.offset.reset", "earliest");
        config.put("enable.auto.commit", false);
        config.put("fetch.max.wait.ms", 20);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static void sendToEachPartition(Client client, String prefix) {
        try (Producer producer = client.producer()) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                byte[] value = (prefix + "-" + partition).getBytes(StandardCharsets.UTF_8);
                Await.value(producer.send(new ProducerRecord(TOPIC, partition, null, value)));
            }
        }
    }

    /** Returns the group's type, and a sorted line for each member, as Kafka's admin client sees them. */
    static List<String> describe(Broker broker) throws ExecutionException, InterruptedException {
        try (Admin admin =
                Admin.create(Map.of("bootstrap.servers", broker.kafkaAddress().orElseThrow()))) {
            ConsumerGroupDescription group =
                    admin.describeConsumerGroups(List.of(GROUP)).all().get().get(GROUP);
            List<String> lines = new ArrayList<>(List.of("type " + group.type()));
            group.members()
                    .forEach(member -> lines.add("member " + member.consumerId() + " " + member.groupInstanceId() + " "
                            + member.memberEpoch() + " " + member.upgraded() + " "
                            + member.assignment().topicPartitions()));
            return lines.stream().sorted().toList();
        }
    }
}
