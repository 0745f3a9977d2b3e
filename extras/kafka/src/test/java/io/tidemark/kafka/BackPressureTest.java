package io.tidemark.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.BrokerConfig;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackPressureTest {
    private static final Executor NEW_THREAD = task -> new Thread(task).start();

    @TempDir
    Path root;

    private KafkaFixture start(Consumer<BrokerConfig.Builder> settings) {
        KafkaFixture cluster = KafkaFixture.start(root, 1, settings);
        cluster.client().admin().createTopic("orders", 1, 1);
        try (KafkaSocket socket = cluster.connect(1)) {
            KafkaFixture.await(
                    "the leader",
                    () -> result(socket.call(produce(1, 1), 9, ProduceResponseData.class))
                                    .errorCode()
                            == 0);
        }
        return cluster;
    }

    private static ProduceRequestData produce(int acks, int bytes) {
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) acks).setTimeoutMs(60_000);
        MemoryRecords records = MemoryRecords.withRecords(
                Compression.NONE, new SimpleRecord(System.currentTimeMillis(), new byte[bytes]));
        request.topicData()
                .add(new TopicProduceData()
                        .setName("orders")
                        .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
        return request;
    }

    private static PartitionProduceResponse result(ProduceResponseData reply) {
        return reply.responses().iterator().next().partitionResponses().get(0);
    }

    private static long directBytes() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
    }

    @ParameterizedTest
    @ValueSource(longs = {1 << 20, 1 << 28})
    void shouldAppendAllThatAProducerWithoutAcksSentBeforeItDisconnected(long budgetBytes) {
        try (KafkaFixture cluster = start(config -> config.requestMemoryBytes(budgetBytes))) {
            try (KafkaSocket socket = cluster.connect(1)) {
                ProduceRequestData large = produce(0, 900_000);
                ProduceRequestData small = produce(0, 100);
                for (int i = 0; i < 2_000; i++) {
                    socket.sendOneWay(i % 100 == 0 ? large : small, 9);
                }
            }
            KafkaFixture.await("all records", () -> cluster.broker(1).counters().get("records.appended") == 2_001);
        }
    }

    /** Each request pauses its connection, and no reply tells the listener when the lane has handled it. */
    @Test
    @Tag("slow")
    void shouldResumeProducersWithoutAcksAfterEveryPause() {
        int requests = 200;
        try (KafkaFixture cluster = start(config -> config.requestMemoryBytes(1 << 20))) {
            byte[] request = KafkaSocket.encode(produce(0, 600_000), 9, 0);
            Runnable producer = () -> {
                try (KafkaSocket socket = cluster.connect(1)) {
                    for (int i = 0; i < requests; i++) {
                        socket.writeFrame(request);
                    }
                }
            };
            CompletableFuture.allOf(
                            CompletableFuture.runAsync(producer, NEW_THREAD),
                            CompletableFuture.runAsync(producer, NEW_THREAD))
                    .join();
            KafkaFixture.await(
                    "all records", () -> cluster.broker(1).counters().get("records.appended") == 2L * requests + 1);
        }
    }

    @Test
    void shouldSlowDownProducersThatExceedTheBudgetAndFreeTheirBuffers() {
        long before = directBytes();
        try (KafkaFixture cluster = start(config -> config.requestMemoryBytes(4 << 20))) {
            List<CompletableFuture<Void>> producers = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                producers.add(CompletableFuture.runAsync(() -> produceInOrder(cluster), NEW_THREAD));
            }
            producers.forEach(CompletableFuture::join);
        }
        KafkaFixture.await("the release of direct memory", () -> directBytes() - before < 400_000);
    }

    private static void produceInOrder(KafkaFixture cluster) {
        try (KafkaSocket socket = cluster.connect(1)) {
            for (int i = 0; i < 5; i++) {
                socket.send(produce(-1, 500_000), 9);
            }
            long last = -1;
            for (int i = 0; i < 5; i++) {
                PartitionProduceResponse result = result(socket.receive(ProduceResponseData.class));
                assertTrue(result.baseOffset() > last, result::toString);
                last = result.baseOffset();
            }
        }
    }
}
