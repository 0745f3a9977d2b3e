package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.client.Acks;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.metadata.MetadataKeys;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** R14a, I-23: planned leader changes under producers with acks LEADER. */
@Tag("slow")
class HandoverTest {
    private static final String TOPIC = "orders";
    private static final ProducerConfig ACKS_LEADER =
            ProducerConfig.builder().acks(Acks.LEADER).build();

    @TempDir
    Path root;

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark.pipeline");
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private Cluster cluster;

    @BeforeEach
    void start() {
        logger.setLevel(Level.WARN);
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        logger.addAppender(lines);
        cluster = new Cluster(root);
        cluster.closeTimeout(Duration.ofMinutes(1));
    }

    @AfterEach
    void stop() {
        cluster.close();
        logger.detachAppender(lines);
        logger.setLevel(null);
    }

    private List<String> warnings() {
        return lines.list.stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(line -> line.contains("may be lost"))
                .toList();
    }

    private void createTopic(Client client, List<Integer> replicas, int minIsr) {
        client.admin()
                .createTopic(NewTopic.builder(TOPIC)
                        .assignment(List.of(replicas))
                        .minIsr(minIsr)
                        .build());
        cluster.awaitSettled(TOPIC);
    }

    private void awaitLeader(int broker) {
        Cluster.await("leader " + broker, () -> cluster.state(TOPIC, 0).leader().broker() == broker);
        cluster.awaitSettled(TOPIC);
    }

    // Broker 1 is the controller, so both a local and a remote leader hand over.
    @Test
    void shouldLoseNothingInARollingRestartWithPreferredElections() {
        cluster.startAll(3);
        try (Client client = Client.connect(cluster.addresses())) {
            createTopic(client, List.of(1, 2, 3), 2);
            Load load = new Load(client);
            for (int round = 0; round < 2; round++) {
                load.awaitProgress();
                cluster.close(1);
                cluster.start(1);
                cluster.awaitSettled(TOPIC);
                load.awaitProgress();
                client.admin().electPreferred(List.of(TOPIC));
                awaitLeader(1);
            }
            load.assertNothingLost();
        }
    }

    @Test
    void shouldLoseNothingOfAnEmbeddedProducerWhenReassignmentsMoveTheLeader() {
        cluster.lanes(2);
        cluster.startAll(3);
        Client client = cluster.broker(1).client();
        createTopic(client, List.of(1, 2), 2);
        Load load = new Load(client);
        for (List<Integer> target : List.of(List.of(2, 3), List.of(3, 1), List.of(1, 2))) {
            load.awaitProgress();
            client.admin().reassign(List.of(new PartitionMove(TOPIC, 0, target)));
            awaitLeader(target.get(0));
        }
        load.assertNothingLost();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWaitForTheLastLeaderUnlessAnOperatorGivesUpItsRecords(boolean isGivenUp) {
        stopFollowerAndAcknowledge();
        cluster.close(1);
        assertEquals(List.of(), warnings());

        Client client = cluster.start(2).client();
        Cluster.await(
                "the reason",
                () -> client.admin()
                        .describeTopic(TOPIC)
                        .partitions()
                        .get(0)
                        .offlineReason()
                        .equals("waiting for brokers [1], because the running replicas may lack records"
                                + " that were sent with acks LEADER or NONE; start one of them. If a broker is gone"
                                + " for good, see 'Offline partitions' in docs/operations/troubleshooting.md"));
        if (isGivenUp) {
            client.admin().electUnclean(TOPIC);
        }
        cluster.start(1);

        awaitLeader(isGivenUp ? 2 : 1);
        assertTrue(cluster.state(TOPIC, 0).loss().isNone());
        assertEquals(
                isGivenUp ? 0 : 1,
                client.producer().send(TOPIC, 0, null, new byte[1]).join().offset());
    }

    @Test
    void shouldWarnWhenItIsFencedAsTheOnlyReplicaWithAcknowledgedRecords() {
        stopFollowerAndAcknowledge();

        cluster.store()
                .faults()
                .expireSession(cluster.read(MetadataKeys.brokerId(1))
                        .orElseThrow()
                        .ownerSessionId()
                        .orElseThrow());

        Cluster.await("the warning", () -> !warnings().isEmpty());
        assertEquals(
                List.of("Records that broker 1 acknowledged with acks LEADER or NONE may be lost: it stops leading"
                        + " before every replica that can be elected has confirmed them; partitions=1,"
                        + " recordsAtMost=[orders-0=1]; if those replicas are slow, raise close.timeout.ms; use acks"
                        + " ALL for records that must survive a failover"),
                warnings());
    }

    private void stopFollowerAndAcknowledge() {
        cluster.startAll(2);
        Client client = cluster.broker(1).client();
        createTopic(client, List.of(1, 2), 2);
        cluster.close(2);
        client.producer(ACKS_LEADER).send(TOPIC, 0, null, new byte[1]).join();
    }

    /** Sends numbered records in bursts, as fast as they are acknowledged. */
    private final class Load {
        private static final int BURST = 20;
        private static final int VALUE_BYTES = 64;

        private final Client client;
        private final AtomicBoolean isStopped = new AtomicBoolean();
        private final AtomicInteger acknowledged = new AtomicInteger();
        private final CompletableFuture<Void> done;

        private Load(Client client) {
            this.client = client;
            done = CompletableFuture.runAsync(this::send, task -> new Thread(task, "load").start());
        }

        private void send() {
            try (Producer producer = client.producer(ACKS_LEADER)) {
                while (!isStopped.get()) {
                    List<CompletableFuture<?>> burst = new ArrayList<>();
                    for (int i = 0; i < BURST; i++) {
                        ByteBuffer value = ByteBuffer.allocate(VALUE_BYTES).putInt(acknowledged.get() + i);
                        burst.add(producer.send(TOPIC, 0, null, value.array()));
                    }
                    burst.forEach(CompletableFuture::join);
                    acknowledged.addAndGet(BURST);
                }
            }
        }

        private void awaitProgress() {
            int target = acknowledged.get() + 10 * BURST;
            Cluster.await("acknowledgements", () -> done.isDone() || acknowledged.get() >= target);
        }

        private void assertNothingLost() {
            awaitProgress();
            isStopped.set(true);
            done.join();
            BitSet missing = new BitSet();
            missing.set(0, acknowledged.get());
            long end = client.producer()
                    .send(TOPIC, 0, null, new byte[Integer.BYTES])
                    .join()
                    .offset();
            try (Consumer consumer = client.consumer()) {
                consumer.assign(TOPIC);
                consumer.seekToBeginning();
                AtomicInteger read = new AtomicInteger();
                Cluster.await("the end of the log", () -> {
                    for (ConsumedRecord record : consumer.poll(Duration.ofMillis(100))) {
                        missing.clear(ByteBuffer.wrap(record.value()).getInt());
                        read.incrementAndGet();
                    }
                    return read.get() > end;
                });
            }
            assertTrue(missing.isEmpty(), () -> "lost=" + missing.cardinality() + " of " + acknowledged);
            assertEquals(List.of(), warnings());
        }
    }
}
