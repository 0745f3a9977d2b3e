package io.tidemark.client.internal.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.internal.CapturedLog;
import io.tidemark.client.internal.ClientClock;
import io.tidemark.client.internal.FakeCluster;
import io.tidemark.coordination.Await;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;

class ConsumerPartsTest {
    private static GroupReply.Member member(String id, String... topics) {
        return new GroupReply.Member(id, "", "", ConsumerProtocol.encodeSubscription(List.of(topics), 0), new byte[0]);
    }

    @Test
    void shouldAssignRangesToTheSubscribersOfEachTopic() {
        GroupReply.Member malformed = new GroupReply.Member("d", "", "", new byte[3], new byte[0]);
        List<GroupRequest.Entry> shares = RangeAssignor.assign(
                List.of(member("b", "t", "u"), member("a", "t"), member("c", "u"), malformed), topic -> 3);
        assertEquals(
                List.of("a[t-0, t-1]", "b[t-2, u-0, u-1]", "c[u-2]", "d[]"),
                shares.stream()
                        .map(share -> share.name() + ConsumerProtocol.decodeAssignment(share.content()))
                        .toList());
    }

    @Test
    void shouldWriteKafkasVersionZero() {
        HexFormat hex = HexFormat.of();
        assertEquals(
                "0000" + "00000001" + "000174" + "00000004" + "00000007",
                hex.formatHex(ConsumerProtocol.encodeSubscription(List.of("t"), 7)));
        assertEquals(
                "0000" + "00000001" + "000174" + "00000001" + "00000002" + "ffffffff",
                hex.formatHex(ConsumerProtocol.encodeAssignment(List.of(new TopicPartition("t", 2)))));
    }

    @Test
    void shouldReadPropertiesAndListEveryProblem() {
        Properties properties = new Properties();
        properties.putAll(Map.of("group.id", "g", "max.poll.records", 7, "auto.offset.reset", "latest", "acks", "1"));
        assertEquals(
                ConsumerConfig.builder()
                        .groupId("g")
                        .maxPollRecords(7)
                        .autoOffsetReset(OffsetReset.LATEST)
                        .build(),
                ConsumerConfig.from(properties));

        properties.putAll(Map.of("enable.auto.commit", "yes", "session.timeout.ms", "1"));
        String message =
                String.valueOf(assertThrows(IllegalArgumentException.class, () -> ConsumerConfig.from(properties))
                        .getMessage());
        assertTrue(message.contains("enable.auto.commit=yes") && message.contains("sessionTimeout="), message);
    }

    @Test
    void shouldReadFromOneBrokerWhileAnotherHoldsReservedReads() {
        try (FakeCluster cluster = new FakeCluster(2)) {
            cluster.createTopic("t", 20);
            ClientConfig config = ClientConfig.builder().prefetchBytes(4096).build();
            try (Client client = Client.connect(cluster.addresses(), config);
                    Producer producer = client.producer();
                    Consumer consumer = client.consumer()) {
                for (int partition = 0; partition < 20; partition++) {
                    producer.send("t", partition, null, new byte[1]).join();
                }
                consumer.assign("t");
                consumer.pause(consumer.assignment());
                consumer.assignment().forEach(name -> consumer.seek(name.topic(), name.partition(), 0));
                cluster.on(() -> cluster.frozen = 1);
                consumer.resume(consumer.assignment());
                for (int read = 0; read < 10; ) {
                    // Shorter than the request timeout, which would also free the memory.
                    int count = consumer.poll(Duration.ofSeconds(25), record -> {});
                    assertTrue(count > 0, "read=" + read);
                    read += count;
                }
            }
        }
    }

    @Test
    void shouldWarnWhileNoBrokerIsReachable() {
        ClientClock clock = new ClientClock();
        FakeCluster cluster = new FakeCluster(1);
        cluster.createTopic("t", 1);
        try (CapturedLog log = new CapturedLog(FetchWarnings.class);
                Client client = ClientClock.connect(
                        cluster.addresses(), ClientConfig.builder().build(), clock)) {
            Consumer consumer = client.consumer();
            consumer.assign("t");
            cluster.close();
            String text = "the consumer cannot read and keeps trying: topic=t, partition=0";
            Await.until(() -> text, () -> {
                clock.advance(Duration.ofMillis(100));
                return log.remaining().stream().anyMatch(line -> line.contains(text));
            });
            assertEquals(List.of(), consumer.poll(Duration.ZERO));
        }
    }
}
