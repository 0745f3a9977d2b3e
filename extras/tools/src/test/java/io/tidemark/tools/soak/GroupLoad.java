package io.tidemark.tools.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.log.TopicPartition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A program for the jars of the previous release. It sends numbered records and reads them in a consumer group, and
 * fails unless each is at the offset of its number and the group's last commit is kept.
 */
final class GroupLoad {
    static final String STARTED = "started";
    static final String CHECKED = "checked ";

    private static final TopicPartition PARTITION = new TopicPartition("numbers", 0);

    private GroupLoad() {}

    /** Takes the brokers' addresses, and a file whose creation ends the load. */
    public static void main(String[] args) {
        Processes.watchParent(System.in, () -> Runtime.getRuntime().halt(1));
        try (Client client = Client.connect(args[0]);
                Producer producer = client.producer();
                Consumer consumer = client.consumer(
                        ConsumerConfig.builder().groupId("readers").build())) {
            client.admin().createTopic(PARTITION.topic(), 1, FaultPlan.NODES);
            consumer.subscribe(PARTITION.topic());
            long count = 0;
            do {
                byte[] value = Long.toString(count).getBytes(UTF_8);
                requireEqual(
                        count,
                        producer.send(PARTITION.topic(), null, value).join().offset());
                readThrough(count, consumer);
                if (count++ == 0) {
                    System.out.println(STARTED);
                }
            } while (!Files.exists(Path.of(args[1])));
            consumer.commit();
            requireEqual(
                    count, consumer.committed(List.of(PARTITION)).get(PARTITION).offset());
            System.out.println(CHECKED + count);
        }
    }

    /** A group may deliver earlier records again after a rebalance. */
    private static void readThrough(long last, Consumer consumer) {
        long offset = -1;
        while (offset < last) {
            for (ConsumedRecord record : consumer.poll(Duration.ofMillis(100))) {
                offset = record.offset();
                requireEqual(offset, Long.parseLong(new String(record.value(), UTF_8)));
            }
        }
        requireEqual(last, offset);
    }

    private static void requireEqual(long expected, long actual) {
        if (expected != actual) {
            throw new AssertionError("a record was lost or duplicated: expected=" + expected + ", actual=" + actual);
        }
    }
}
