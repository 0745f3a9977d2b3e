package io.tidemark.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.FailedSendsException;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.FakeCluster.Act;
import io.tidemark.coordination.Await;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class UnknownOutcomeTest {
    private final FakeCluster cluster = new FakeCluster(2);
    private final List<FakePartition> topic = cluster.createTopic("t", 2);
    private final Client client = Client.connect(cluster.addresses());
    private final Producer producer = client.producer();

    @AfterEach
    void close() {
        client.close(Duration.ZERO);
        cluster.close();
    }

    private CompletableFuture<RecordPosition> send(int partition) {
        return producer.send("t", partition, null, new byte[] {'x'});
    }

    private void script(ErrorCode code, FakeCluster.Script script) {
        cluster.on(() -> {
            cluster.rejection = code;
            cluster.script = script;
            return true;
        });
    }

    private static TidemarkException failure(CompletableFuture<RecordPosition> send) {
        return assertInstanceOf(
                TidemarkException.class,
                assertThrows(CompletionException.class, send::join).getCause());
    }

    @Test
    void shouldRetryAnInternalErrorAtTheNewLeaderAndStoreOnce() {
        script(ErrorCode.INTERNAL, (broker, partition, batch) -> {
            partition.leader = 2;
            partition.leaderEpoch++;
            return broker == 1 ? Act.APPEND_AND_FAIL : Act.SERVE;
        });
        assertEquals(0, send(0).join().offset());
        assertEquals(List.of("x"), cluster.values(topic.get(0)));
    }

    @Test
    void shouldTrustARejectionOnlyWithoutAnEarlierUnansweredAttempt() {
        script(
                ErrorCode.BATCH_TOO_LARGE,
                (broker, partition, batch) -> partition.end == 0 ? Act.APPEND_AND_CLOSE : Act.REJECT);
        final TidemarkException stored = assertInstanceOf(DeliveryTimeoutException.class, failure(send(0)));
        assertTrue(stored.outcomeUnknown());
        assertEquals(ErrorCode.BATCH_TOO_LARGE, stored.reason());
        assertFalse(failure(send(0)).outcomeUnknown());
        assertEquals(List.of("x"), cluster.values(topic.get(0)));
    }

    @Test
    void shouldTellSentFromUnsentRecordsWhenTheClientCloses() {
        cluster.moveLeader(topic.get(1), -1);
        assertEquals(-1, client.admin().describeTopic("t").partitions().get(1).leader());
        script(ErrorCode.NONE, (broker, partition, batch) -> Act.APPEND_AND_KEEP_SILENT);
        final CompletableFuture<RecordPosition> sent = send(0);
        Await.until(() -> "the append", () -> !cluster.values(topic.get(0)).isEmpty());
        final CompletableFuture<RecordPosition> unsent = send(1);
        assertTrue(assertThrows(FailedSendsException.class, () -> client.close(Duration.ZERO))
                .outcomeUnknown());
        assertTrue(assertInstanceOf(ClientClosedException.class, failure(sent)).outcomeUnknown());
        assertFalse(
                assertInstanceOf(ClientClosedException.class, failure(unsent)).outcomeUnknown());
    }

    @Test
    void shouldTellRejectedFromInconclusiveAdminCalls() {
        for (ErrorCode code : List.of(ErrorCode.INTERNAL, ErrorCode.REPLICAS_NOT_READY, ErrorCode.INVALID_REQUEST)) {
            cluster.on(() -> cluster.adminReply = code);
            final TidemarkException failure =
                    assertThrows(TidemarkException.class, () -> client.admin().addPartitions("t", 3));
            assertEquals(code, failure.reason());
            assertEquals(code != ErrorCode.INVALID_REQUEST, failure.outcomeUnknown(), code.name());
        }
    }

    @Test
    void shouldSayThatTheBrokerHasNotRepliedToAnAdminCall() {
        cluster.on(() -> cluster.ignoresAdminRequests = true);
        final ClientConfig config =
                ClientConfig.builder().requestTimeout(Duration.ofMillis(100)).build();
        try (Client impatient = Client.connect(cluster.addresses(), config)) {
            // The time may be up before the request is sent.
            final TidemarkException failure = Stream.generate(() -> assertThrows(
                            TidemarkException.class, () -> impatient.admin().createTopic("new", 1, 1)))
                    .filter(TidemarkException::outcomeUnknown)
                    .findFirst()
                    .orElseThrow();
            assertTrue(failure.getMessage().contains("lastFailure=the broker has not replied"), failure::getMessage);
        }
    }
}
