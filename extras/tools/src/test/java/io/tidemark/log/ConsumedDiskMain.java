package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.coordination.Await;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Carries ten times a small disk's size through two groups under default settings. In between, one group stops until
 * the disk is full, and the broker restarts on it. The arguments are the disk and the number of partitions.
 */
final class ConsumedDiskMain {
    private static final int VALUE_BYTES = 100_000;
    private static final int STEP_RECORDS = 10;

    private final Map<String, BitSet> received = Map.of("audit", new BitSet(), "billing", new BitSet());
    private final int partitions;
    private int stored;

    private ConsumedDiskMain(int partitions) {
        this.partitions = partitions;
    }

    public static void main(String[] arguments) {
        new ConsumedDiskMain(Integer.parseInt(arguments[1])).run(Path.of(arguments[0]));
        System.out.println("done");
    }

    private void run(Path disk) {
        long diskRecords = disk.toFile().getTotalSpace() / VALUE_BYTES + 1;
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(disk.resolve("data"))
                .coordination("local:")
                .build();
        try (Broker broker = Broker.start(config)) {
            broker.client()
                    .admin()
                    .createTopic(NewTopic.builder("jobs")
                            .partitions(partitions)
                            .setting("retention.consumed.ms", "0")
                            .build());
            carry(broker, 5 * diskRecords);
            fillWithoutBilling(broker);
        }
        try (Broker broker = Broker.start(config)) {
            Await.until(broker.health()::reason, () -> broker.health().reason().contains("group billing holds"));
            carry(broker, 10 * diskRecords);
        }
        received.forEach((group, numbers) -> assertEquals(stored, numbers.nextClearBit(0), group));
    }

    private void carry(Broker broker, long untilStored) {
        try (Producer producer = broker.client().producer();
                Consumer audit = member(broker, "audit");
                Consumer billing = member(broker, "billing")) {
            Await.until(() -> "the assignments", () -> isAssigned(audit, "audit") && isAssigned(billing, "billing"));
            while (true) {
                drain(audit, "audit");
                drain(billing, "billing");
                if (stored >= untilStored) {
                    return;
                }
                List<CompletableFuture<?>> sends = IntStream.range(stored, stored + STEP_RECORDS)
                        .<CompletableFuture<?>>mapToObj(number -> send(producer, number))
                        .toList();
                sends.forEach(Await::done);
                stored += STEP_RECORDS;
            }
        }
    }

    /** The other group continues, and reads everything that the disk can take. */
    private void fillWithoutBilling(Broker broker) {
        try (Producer producer = broker.client()
                        .producer(ProducerConfig.builder().retries(3).build());
                Consumer audit = member(broker, "audit")) {
            String[] error = {""};
            Await.until(() -> error[0], () -> {
                Throwable failure = send(producer, stored)
                        .handle((position, thrown) -> thrown)
                        .join();
                stored += failure == null ? 1 : 0;
                drain(audit, "audit");
                error[0] = String.valueOf(failure);
                return error[0].contains("group billing holds the most records of topic jobs");
            });
            System.out.println(error[0]);
            assertTrue(error[0].contains("its unread records are then deleted"), error[0]);
        }
    }

    private CompletableFuture<?> send(Producer producer, int number) {
        byte[] value = ByteBuffer.allocate(VALUE_BYTES).putInt(number).array();
        return producer.send("jobs", number % partitions, null, value);
    }

    private static Consumer member(Broker broker, String group) {
        Consumer consumer =
                broker.client().consumer(ConsumerConfig.builder().groupId(group).build());
        consumer.subscribe("jobs");
        return consumer;
    }

    private boolean isAssigned(Consumer consumer, String group) {
        poll(consumer, group);
        return !consumer.assignment().isEmpty();
    }

    private void drain(Consumer consumer, String group) {
        Await.until(() -> "the records of " + group, () -> poll(consumer, group) >= stored);
        consumer.commit();
    }

    /** Returns the first number that the group lacks. */
    private int poll(Consumer consumer, String group) {
        BitSet numbers = received.getOrDefault(group, new BitSet());
        consumer.poll(Duration.ofMillis(1))
                .forEach(record -> numbers.set(ByteBuffer.wrap(record.value()).getInt()));
        return numbers.nextClearBit(0);
    }
}
