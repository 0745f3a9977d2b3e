package io.tidemark.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.coordination.Await;
import java.time.Duration;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The waits that a consumer asks for on partitions without records. Two brokers lead half of them each. */
class QuietConsumerTest {
    private final FakeCluster cluster = new FakeCluster(2);
    private final ClientClock clock = new ClientClock();
    private final Client client =
            ClientClock.connect(cluster.addresses(), ClientConfig.builder().build(), clock);
    private List<FakePartition> partitions;
    private Consumer consumer;

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    /** Returns once each partition has had an empty reply, and its next read waits. */
    private void becomeQuiet(int count) {
        partitions = cluster.createTopic("t", count);
        cluster.on(() -> cluster.parksReads = true);
        consumer = client.consumer();
        consumer.assign("t");
        assertEquals(500, awaitReads(count).getMax());
        clock.stop();
        cluster.endParkedReads();
        awaitReads(count);
    }

    private IntSummaryStatistics awaitReads(int count) {
        Await.until(() -> count + " reads, not " + waits().getCount(), () -> waits().getCount() == count);
        return waits();
    }

    private IntSummaryStatistics waits() {
        return cluster.on(() -> cluster.parkedReads.stream()
                .mapToInt(FakeCluster.ParkedRead::waitMs)
                .summaryStatistics());
    }

    @Test
    void shouldKeepTheConfiguredWaitForFewPartitions() {
        becomeQuiet(99);

        assertEquals(500, waits().getMin());
        assertEquals(500, waits().getMax());
    }

    @Test
    void shouldWaitLongerOnManyPartitions() {
        becomeQuiet(4000);

        IntSummaryStatistics waits = waits();
        assertTrue(waits.getMin() < 1000 && waits.getAverage() > 3000 && waits.getMax() <= 10_000, waits.toString());
    }

    // The read that a seek abandons stays at the broker, so a series of seeks must not leave long ones there.
    @Test
    void shouldReadAtOnceAndWaitBrieflyAfterASeek() {
        becomeQuiet(4000);

        consumer.seek("t", 7, 0);

        awaitReads(4001);
        assertEquals(500, cluster.on(() -> cluster.parkedReads.get(4000).waitMs()));
    }

    @Test
    void shouldLeaveASilentLeaderLongBeforeTheLongWaitsEnd() {
        becomeQuiet(4000);
        HostPort first = HostPort.parse(cluster.address(1)).get(0);
        partitions.stream().filter(each -> each.leader == 1).forEach(each -> cluster.moveLeader(each, 2));

        advance(2000);
        Await.until(
                () -> "new metadata", () -> ask(context -> context.metadata().isLedElsewhere("t", 0, first)));
        // The client's next check gives up the reads, and it sends them again after a pause.
        advance(100);
        advance(100);

        awaitReads(6000);
    }

    // A leader that has not heard of its successor keeps replying, so no read becomes overdue.
    @Test
    void shouldMoveLongReadsAsSoonAsTheMetadataNamesAnotherLeader() {
        becomeQuiet(4000);
        HostPort first = HostPort.parse(cluster.address(1)).get(0);
        partitions.stream().filter(each -> each.leader == 1).forEach(each -> cluster.moveLeader(each, 2));
        long longReads = cluster.on(() -> cluster.parkedReads.stream()
                .filter(read -> read.broker() == 1 && read.waitMs() > 500)
                .count());

        ClientAgent agent = ((TidemarkClient) client).agent();
        agent.execute(() -> agent.started().join().metadata().refresh());
        advance(300);
        Await.until(
                () -> "new metadata", () -> ask(context -> context.metadata().isLedElsewhere("t", 0, first)));
        advance(100);
        advance(100);

        assertTrue(longReads > 1000, "longReads=" + longReads);
        awaitReads(4000 + (int) longReads);
    }

    /** Returns once the client's thread has run a whole cycle at the new time. */
    private void advance(int millis) {
        clock.advance(Duration.ofMillis(millis));
        client.admin().describeCluster();
    }

    private boolean ask(Predicate<ClientAgent.Context> question) {
        ClientAgent agent = ((TidemarkClient) client).agent();
        return CompletableFuture.supplyAsync(() -> question.test(agent.started().join()), agent::execute)
                .join();
    }
}
