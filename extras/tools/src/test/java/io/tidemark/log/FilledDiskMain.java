package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.coordination.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Fills a small disk under default settings, restarts on it, and follows the error's advice. */
final class FilledDiskMain {
    private static final byte[] VALUE = new byte[100_000];
    private static final TopicPartition AUDIT = new TopicPartition("audit", 0);

    /** Who fills the disk, and which advice frees it. */
    enum Case {
        ADMIN,
        /** Each partition has one segment, so a limit of half its size would free nothing. */
        ADMIN_WITH_MANY_PARTITIONS,
        PROPERTY,
        LOG
    }

    private FilledDiskMain() {}

    public static void main(String[] arguments) throws InterruptedException {
        Case chosen = Case.valueOf(arguments[0]);
        Path disk = Path.of(arguments[1]);
        if (chosen == Case.LOG) {
            ofLog(disk.resolve("orders"));
        } else {
            ofBroker(disk, chosen);
        }
        System.out.println("done");
    }

    private static void ofLog(Path directory) throws InterruptedException {
        String error;
        try (Log log = Log.open(directory)) {
            error = assertThrows(DiskFullException.class, () -> {
                        while (true) {
                            log.append(VALUE);
                        }
                    })
                    .getMessage();
        }
        long limit = Long.parseLong(find("open it with retentionBytes=(\\d+)", error));
        try (Log log = Log.openShared(
                directory, LogConfig.builder().retentionBytes(limit).build())) {
            Await.until(() -> "the deletion", () -> log.logStartOffset() > 0);
            log.appendWaiting(null, VALUE, Await.DEADLINE);
        }
    }

    private static void ofBroker(Path disk, Case chosen) {
        BrokerConfig.Builder config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(disk.resolve("data"))
                .coordination("local:");
        int partitions = chosen == Case.ADMIN_WITH_MANY_PARTITIONS ? 24 : 2;
        int stored;
        try (Broker broker = Broker.start(config.build())) {
            broker.client().admin().createTopic("audit", 1, 1);
            broker.client().admin().createTopic("orders", partitions, 1);
            send(broker, "audit");
            stored = fill(broker, disk, partitions);
            readAndCommit(broker, "before", stored);
        }
        String limit;
        try (Broker broker = Broker.start(config.build())) {
            readAndCommit(broker, "after", stored);
            limit = find("Admin.alterTopic\\(\"orders\", Map.of\\(\"retention.bytes\", \"(\\d+)\"", error(broker));
            if (chosen != Case.PROPERTY) {
                broker.client().admin().alterTopic("orders", Map.of("retention.bytes", limit));
                assertRecovers(broker);
                return;
            }
        }
        try (Broker broker =
                Broker.start(config.retentionBytes(Long.parseLong(limit)).build())) {
            assertRecovers(broker);
        }
    }

    /** Returns the number of acknowledged records. */
    private static int fill(Broker broker, Path disk, int partitions) {
        int stored = 0;
        try (Producer producer = impatient(broker)) {
            while (disk.toFile().getUsableSpace() > disk.toFile().getTotalSpace() / 6) {
                Await.value(producer.send("orders", stored++ % partitions, null, VALUE));
            }
            Await.until(() -> "the warning", () -> broker.health().reason().contains("is nearly full"));
            assertTrue(broker.health().isHealthy() && broker.health().reason().contains("largestTopic=orders"));
            assertEquals(1, broker.counters().get("disk.nearly.full"));
            while (producer.send("orders", stored % partitions, null, VALUE)
                    .handle((position, failure) -> failure == null)
                    .join()) {
                stored++;
            }
        }
        return stored;
    }

    /** The commits need more than the space that their log has allocated in advance. */
    private static void readAndCommit(Broker broker, String group, int stored) {
        try (Consumer consumer =
                broker.client().consumer(ConsumerConfig.builder().groupId(group).build())) {
            consumer.subscribe("orders", "audit");
            AtomicInteger read = new AtomicInteger();
            Await.until(
                    () -> "all records: " + read,
                    () -> read.addAndGet(consumer.poll(Duration.ofMillis(50)).size()) == stored + 1);
            for (int i = 0; i < 300; i++) {
                consumer.commit(Map.of(AUDIT, new OffsetAndMetadata(1, "m".repeat(4000))));
            }
        }
    }

    /** Sends until the remainder of the room is gone, and returns the error. */
    private static String error(Broker broker) {
        try (Producer producer = impatient(broker)) {
            while (true) {
                Throwable thrown = producer.send("orders", 0, null, VALUE)
                        .handle((position, failure) -> failure)
                        .join();
                if (thrown instanceof TidemarkException failure) {
                    assertFalse(failure.outcomeUnknown(), failure::getMessage);
                    Await.until(() -> "the health", () -> !broker.health().isHealthy());
                    Await.until(
                            () -> "the largest", () -> broker.health().reason().contains("largestTopic=orders"));
                    assertTrue(broker.health().isReady(), broker.health()::reason);
                    break;
                }
            }
            return String.valueOf(Await.failure(TidemarkException.class, producer.send("orders", 0, null, VALUE)));
        }
    }

    private static void assertRecovers(Broker broker) {
        Await.until(broker.health()::reason, () -> broker.counters().get("disk.nearly.full") == 0);
        send(broker, "orders");
        assertTrue(broker.health().isHealthy(), broker.health()::reason);
        try (Consumer consumer = broker.client().consumer()) {
            assertEquals(Map.of(AUDIT, 0L), consumer.beginningOffsets(List.of(AUDIT)));
        }
    }

    private static void send(Broker broker, String topic) {
        try (Producer producer = broker.client().producer()) {
            Await.value(producer.send(topic, 0, null, VALUE));
        }
    }

    private static Producer impatient(Broker broker) {
        return broker.client().producer(ProducerConfig.builder().retries(3).build());
    }

    private static String find(String pattern, String error) {
        System.out.println(error);
        Matcher matcher = Pattern.compile(pattern).matcher(error);
        assertTrue(matcher.find(), error);
        return matcher.group(1);
    }
}
