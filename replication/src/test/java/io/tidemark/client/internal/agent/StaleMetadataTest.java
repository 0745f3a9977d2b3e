package io.tidemark.client.internal.agent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.FailedSendsException;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.ClientClock;
import io.tidemark.client.internal.FakeCluster;
import io.tidemark.client.internal.FakePartition;
import io.tidemark.coordination.Await;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.sbe.AdminRequestDecoder;
import io.tidemark.wire.sbe.ConsumeRequestDecoder;
import io.tidemark.wire.sbe.ProduceRequestDecoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Timeouts are far longer than the tests, so only a metadata refresh can make them pass. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StaleMetadataTest {
    private static final ClientConfig CONFIG = ClientConfig.builder()
            .requestTimeout(Duration.ofHours(1))
            .connectTimeout(Duration.ofHours(1))
            .build();
    private static final byte[] VALUE = {'v'};

    private final FakeCluster cluster = new FakeCluster(2);
    private final FakePartition partition = cluster.createTopic("t", 1).get(0);
    private final ClientClock clock = new ClientClock();
    private final Client client = ClientClock.connect(cluster.addresses(), CONFIG, clock);
    private final Producer producer = client.producer();
    private final Consumer consumer = client.consumer();

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private void sendAndRead(long offset) {
        assertEquals(offset, Await.value(producer.send("t", null, VALUE)).offset());
        assertEquals(offset, consumer.poll(Await.DEADLINE).get(0).offset());
    }

    @Test
    @Tag("slow")
    void shouldLeaveAFrozenLeaderAndController() {
        consumer.assign("t");
        sendAndRead(0);
        cluster.on(() -> cluster.frozen = 1);
        var sent = producer.send("t", null, VALUE);
        var created = CompletableFuture.runAsync(() -> client.admin().createTopic("u", 1, 1));
        var requests = List.of(
                ProduceRequestDecoder.TEMPLATE_ID, ConsumeRequestDecoder.TEMPLATE_ID, AdminRequestDecoder.TEMPLATE_ID);
        Await.until(
                () -> "requests at the frozen broker",
                () -> cluster.on(() -> cluster.ignoredTemplates.containsAll(requests)));
        cluster.moveLeader(partition, 2);
        cluster.on(() -> cluster.controller = 2);
        assertEquals(1, Await.value(sent).offset());
        assertEquals(1, consumer.poll(Await.DEADLINE).get(0).offset());
        Await.done(created);
    }

    @Test
    void shouldGetMetadataDespiteAFrozenBroker() {
        cluster.on(() -> cluster.frozen = 1);
        for (int i = 0; i < 4; i++) {
            assertEquals(List.of("t"), client.admin().listTopics());
        }
        try (Client late = Client.connect(cluster.addresses(), CONFIG)) {
            assertEquals(List.of("t"), late.admin().listTopics());
        }
    }

    @Test
    void shouldReadAtTheNewLeaderAfterALaneFailed() {
        consumer.assign("t");
        sendAndRead(0);
        cluster.on(() -> cluster.formerLeaderReply = ErrorCode.INTERNAL);
        cluster.moveLeader(partition, 2);
        sendAndRead(1);
    }

    @Test
    void shouldFindAddedPartitions() {
        Await.done(producer.send("t", null, VALUE));
        cluster.addPartition("t");
        assertEquals(1, Await.value(producer.send("t", 1, null, VALUE)).partition());
        cluster.addPartition("t");
        // An assignment uses the cached metadata if the refresh takes a second.
        clock.stop();
        consumer.assign("t");
        assertEquals(0, consumer.position("t", 2));
    }

    @Test
    void shouldWaitForANewTopicAfterALateFirstReply() {
        CompletableFuture<CompletableFuture<RecordPosition>> result = new CompletableFuture<>();
        producer.send("t", null, VALUE, (position, failure) -> {
            clock.stop();
            result.complete(producer.send("u", null, VALUE));
            clock.advance(Duration.ofSeconds(10));
        });
        var sent = Await.value(result);
        // These round trips outlast the first refresh.
        for (int i = 0; i < 4; i++) {
            assertEquals(List.of("t"), client.admin().listTopics());
        }

        cluster.createTopic("u", 1);
        clock.advance(Duration.ofSeconds(1));

        producer.flush();
        assertEquals(0, Await.value(sent).offset());
    }

    @Test
    void shouldRefreshForSendsFromACallback() {
        CompletableFuture<List<CompletableFuture<RecordPosition>>> results = new CompletableFuture<>();
        CompletableFuture<FakePartition> created = new CompletableFuture<>();
        producer.send("t", null, VALUE, (position, failure) -> {
            created.complete(cluster.createTopic("u", 1).get(0));
            cluster.addPartition("t");
            List<CompletableFuture<RecordPosition>> sent = new ArrayList<>();
            sent.add(producer.send("t", 9, null, VALUE));
            sent.add(producer.send("t", 1, null, VALUE));
            for (byte[] reused = {'a'}; reused[0] <= 'c'; reused[0]++) {
                sent.add(producer.send("u", null, reused));
            }
            results.complete(sent);
        });
        var sent = Await.value(results);
        assertThrows(FailedSendsException.class, producer::close);
        assertEquals(List.of("a", "b", "c"), cluster.values(created.join()));
        Await.failure(UnknownTopicException.class, sent.get(0));
        assertEquals(1, Await.value(sent.get(1)).partition());
    }
}
