package io.tidemark.sim;

import static io.tidemark.log.io.Work.FILE_CALLS;
import static io.tidemark.log.io.Work.FSYNCS;
import static io.tidemark.sim.Scenario.SECOND_NS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.io.CountingFileSystem;
import io.tidemark.log.io.Work;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.progress.SyncAgent;
import io.tidemark.transport.local.LocalLane;
import io.tidemark.transport.local.LocalMessage;
import io.tidemark.transport.local.LocalTransport;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Limits the messages, wake-ups and file calls of three brokers and a producer, so that added work fails without any
 * timing. The simulator makes the counts the same in every run. They include background work, and any change to the
 * product can alter the simulated schedule, so each limit is a little above the count, by less than one per operation.
 */
final class ClusterWorkTest {
    private static final String FRAMES = "frames";
    private static final String SOCKET_WRITES = "socket writes";
    private static final String POLLS = "polls";
    private static final String WAKE_UPS = "wake-ups";

    /** A seed whose pages stay in memory. */
    private static final long SEED = 1;

    private static final String TOPIC = "counted";
    private static final List<Integer> REPLICAS = List.of(1, 2, 3);
    private static final int COMMITS = 300;
    private static final int PARTITIONS = 20;

    private final CountingFileSystem disks = new CountingFileSystem();

    @Test
    void shouldCommitARecord() {
        try (SimCluster cluster = start(false)) {
            commits("commit a record", cluster, cluster.clients().get(0))
                    .assertAtMost(FRAMES, 6.2)
                    .assertAtMost(SOCKET_WRITES, 6.2)
                    .assertAtMost(POLLS, 13.2)
                    .assertAtMost(WAKE_UPS, 6.4)
                    .assertAtMost(FILE_CALLS, 0.2);
        }
    }

    @Test
    void shouldCommitARecordOfAnEmbeddedProducer() {
        try (SimCluster cluster = start(false)) {
            SimClient inLeader = embeddedIn(cluster, cluster.broker(REPLICAS.get(0)));
            commits("commit a record of an embedded producer", cluster, inLeader)
                    .assertAtMost(FRAMES, 4.2)
                    .assertAtMost(SOCKET_WRITES, 4.2)
                    .assertAtMost(POLLS, 13)
                    .assertAtMost(WAKE_UPS, 6.1)
                    .assertAtMost(FILE_CALLS, 0.2);
        }
    }

    @Test
    void shouldCommitAnFsyncedRecord() {
        try (SimCluster cluster = start(true)) {
            commits("commit an fsynced record", cluster, cluster.clients().get(0))
                    .assertAtMost(FRAMES, 8.2)
                    .assertAtMost(SOCKET_WRITES, 8.2)
                    .assertAtMost(POLLS, 21.5)
                    .assertAtMost(WAKE_UPS, 13.2)
                    .assertAtMost(FSYNCS, 3.2)
                    .assertAtMost(FILE_CALLS, 6.2);
        }
    }

    // Includes the first record, and the files that maintenance writes in the following seconds.
    @Test
    void shouldCreateAReplica() {
        try (SimCluster cluster = start(false)) {
            Producer producer = producerOf(cluster.clients().get(0));
            new Work("create a replica")
                    .count(() -> counters(cluster), PARTITIONS * REPLICAS.size(), () -> {
                        createTopic(cluster, PARTITIONS);
                        for (int partition = 0; partition < PARTITIONS; partition++) {
                            commit(cluster, producer, partition);
                        }
                        cluster.runFor(8 * SECOND_NS);
                    })
                    .assertAtMost(FSYNCS, 0.5)
                    .assertAtMost(FILE_CALLS, 61);
        }
    }

    // The logs have been flushed, like those that have run for a while. The remaining fsyncs are for checkpoints.
    @Test
    void shouldChangeALeader() {
        try (SimCluster cluster = start(false)) {
            SimClient client = cluster.clients().get(0);
            Producer producer = producerOf(client);
            Runnable commitEverywhere = () -> {
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    commit(cluster, producer, partition);
                }
                cluster.runFor(2 * SECOND_NS);
            };
            createTopic(cluster, PARTITIONS);
            complete(cluster, client.client().alterTopic(TOPIC, Map.of("flush.ms", "100")));
            commitEverywhere.run();
            complete(cluster, client.client().alterTopic(TOPIC, Map.of("flush.ms", "" + Long.MAX_VALUE)));
            cluster.runFor(2 * SECOND_NS);

            new Work("change the leader of a replica")
                    .count(() -> counters(cluster), PARTITIONS * (REPLICAS.size() - 1), () -> {
                        SimBroker leader = cluster.broker(REPLICAS.get(0));
                        leader.kill();
                        cluster.oracle().onDied(leader);
                        commitEverywhere.run();
                    })
                    .assertAtMost(FSYNCS, 0.6);
        }
    }

    private SimCluster start(boolean isFsynced) {
        Parameters parameters = Parameters.plain(3, 1, 3, 2, new Parameters.Modes(isFsynced, false, 1, 0, false));
        SimCluster cluster = new SimCluster(SEED, parameters, false);
        assertFalse(cluster.world().hasColdPages());
        cluster.diskWrapper = disks::wrap;
        new SimRun(SEED, parameters, List.of(), false).start(cluster);
        wakeLanesAfterFsyncs(cluster);
        cluster.runFor(SECOND_NS);
        return cluster;
    }

    /**
     * A simulated lane returns from its wait at once, so its ring does not wake it and an event waits for the next
     * timer. Waking it as in production keeps the background work of that idle time out of the counts.
     */
    private static void wakeLanesAfterFsyncs(SimCluster cluster) {
        Map<LaneAgent, Long> fsyncs = new LinkedHashMap<>();
        cluster.brokers().forEach(broker -> fsyncs.put(laneOf(broker), 0L));
        cluster.checkEachStepBy(() -> fsyncs.replaceAll((lane, before) -> {
            long replies =
                    lane.sync().agents().stream().mapToLong(SyncAgent::replies).sum();
            if (replies > before) {
                lane.proxy().wakeUp();
            }
            return replies;
        }));
    }

    /** Wakes the lane for each request of an embedded client, for the same reason. */
    private record WakingLane(LocalLane lane) implements LocalLane {
        @Override
        public boolean offer(LocalMessage request) {
            lane.wakeUp();
            return lane.offer(request);
        }

        @Override
        public void wakeUp() {
            lane.wakeUp();
        }

        @Override
        public boolean isClosed() {
            return lane.isClosed();
        }
    }

    private static SimClient embeddedIn(SimCluster cluster, SimBroker host) {
        List<WakingLane> lanes = List.of(new WakingLane(laneOf(host).proxy()));
        SimClient client = new SimClient(
                cluster,
                host.machine,
                "embedded",
                host.address(),
                process -> name -> new LocalTransport(
                        cluster.network().factory(process).open(name), host.machine.host, host.port(), lanes),
                cluster.history());
        client.start();
        return client;
    }

    private static LaneAgent laneOf(SimBroker broker) {
        return broker.process().broker.lanes().get(0);
    }

    /** Sends one record at a time, with acks ALL. */
    private Work commits(String name, SimCluster cluster, SimClient client) {
        createTopic(cluster, 1);
        Producer producer = producerOf(client);
        // The first record opens the connections and the segments.
        commit(cluster, producer, 0);
        cluster.runFor(SECOND_NS);
        return new Work(name).count(() -> counters(cluster), COMMITS, () -> {
            for (int i = 0; i < COMMITS; i++) {
                commit(cluster, producer, 0);
            }
        });
    }

    private static void createTopic(SimCluster cluster, int partitions) {
        boolean isFsynced = cluster.world().parameters().fsynced();
        NewTopic topic = NewTopic.builder(TOPIC)
                .assignment(Collections.nCopies(partitions, REPLICAS))
                .durability(isFsynced ? NewTopic.Durability.FSYNCED : NewTopic.Durability.REPLICATED)
                .build();
        complete(cluster, cluster.clients().get(0).client().createTopic(topic));
    }

    private static Producer producerOf(SimClient client) {
        return client.client()
                .producer(ProducerConfig.builder().blockTimeout(Duration.ZERO).build());
    }

    private static void commit(SimCluster cluster, Producer producer, int partition) {
        complete(cluster, producer.send(TOPIC, partition, null, new byte[100]));
    }

    /** Stops at the step that completes the future, which {@link SimCluster#await} would run past. */
    private static void complete(SimCluster cluster, CompletableFuture<?> future) {
        SimScheduler scheduler = cluster.world().scheduler();
        long untilNs = scheduler.nowNs() + 60 * SECOND_NS;
        while (!future.isDone()) {
            assertTrue(scheduler.step(untilNs), "the request did not complete in a simulated minute");
            cluster.afterStep();
        }
        future.join();
    }

    private Map<String, Long> counters(SimCluster cluster) {
        Map<String, Long> counters = Work.countersOf(disks);
        counters.put(FRAMES, cluster.network().framesSent());
        counters.put(SOCKET_WRITES, cluster.network().socketWrites());
        counters.put(POLLS, cluster.network().polls());
        counters.put(WAKE_UPS, cluster.world().wakeUps());
        return counters;
    }
}
