package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.metadata.MetadataKeys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The state and the events that a host sees of real brokers. */
class BrokerListenerTest {
    @TempDir
    Path root;

    private final RecordingListener listener = new RecordingListener();

    @AfterEach
    void checkThreads() {
        Cluster.await(
                "the listener threads end",
                () -> Leftovers.threads().stream().noneMatch(name -> name.contains("listener")));
    }

    @Test
    void shouldReportTheWholeLifecycleInBothThreadingModes() {
        for (ThreadingMode mode : ThreadingMode.values()) {
            RecordingListener early = new RecordingListener();
            RecordingListener late = new RecordingListener();
            Broker broker = Broker.start(
                    SingleBroker.config(root.resolve(mode.name()))
                            .threading(mode)
                            .build(),
                    early);
            try (broker) {
                assertTrue(broker.state().isRunning());
                SingleBroker.serve(broker, mode, () -> SingleBroker.createAndSend(broker.address()));
                broker.addListener(late);
            }
            early.expect("STARTING", "RUNNING", "+t-0@0", "-t-0@0", "CLOSED");
            late.expect("RUNNING", "+t-0@0", "-t-0@0", "CLOSED");
            assertEquals(Optional.empty(), broker.state().cause());
            assertEquals(List.of(), broker.leaderships());
        }
    }

    @Test
    void shouldReportAFailedStartWithItsCause() {
        BrokerConfig config =
                SingleBroker.config(root).coordination("unknown:x").build();
        BrokerStartException thrown = assertThrows(BrokerStartException.class, () -> Broker.start(config, listener));
        listener.expect("STARTING", "FAILED", "CLOSED");
        assertSame(thrown, listener.states.get(2).cause().orElseThrow());
    }

    @Test
    void shouldFollowLeadershipThroughFencingFailoverAndDeletion() {
        try (Cluster cluster = new Cluster(root)) {
            cluster.startAll(2);
            try (Client client = Client.connect(cluster.addresses())) {
                client.admin().createTopic("t", 1, 2, 1);
                cluster.awaitSettled("t");
                int leader = cluster.state("t", 0).leader().broker();
                RecordingListener follower = new RecordingListener();
                cluster.broker(leader).addListener(listener);
                cluster.broker(3 - leader).addListener(follower);
                listener.expect("RUNNING", "+t-0@0");

                long session = cluster.read(MetadataKeys.brokerId(leader))
                        .orElseThrow()
                        .ownerSessionId()
                        .orElseThrow();
                cluster.store().faults().expireSession(session);
                listener.awaitCount(5);
                assertEquals(
                        List.of("RUNNING", "+t-0@0", "-t-0@0", "FENCED", "RUNNING"),
                        listener.events.stream().limit(5).toList());
                cluster.close(leader);
                Cluster.await(
                        "the follower leads",
                        () -> follower.events.contains(
                                "+t-0@" + cluster.state("t", 0).leaderEpoch()));

                int epoch = cluster.state("t", 0).leaderEpoch();
                client.admin().deleteTopic("t");
                Cluster.await("the deletion is reported", () -> follower.events.contains("-t-0@" + epoch));
                assertEquals(List.of(), cluster.broker(3 - leader).leaderships());
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldReportFencedWhileTheHostDoesNotInvoke() {
        BrokerConfig config = SingleBroker.config(root)
                .threading(ThreadingMode.INVOKER)
                .sessionTtl(Cluster.SHORT_TTL)
                .build();
        try (Broker broker = Broker.start(config, listener)) {
            SingleBroker.serve(broker, config.threading(), () -> SingleBroker.createAndSend(broker.address()));
            listener.expect("STARTING", "RUNNING", "+t-0@0", "-t-0@0", "FENCED");
            assertEquals(1, SingleBroker.serve(broker, config.threading(), () -> SingleBroker.send(broker.address())));
            assertTrue(broker.leaderships().get(0).leaderEpoch() > 0);
        }
    }

    @Test
    @Tag("slow")
    void shouldReportTheFailureOfEachThread() {
        for (String kind : List.of("lane-0", "sync-0", "conductor", "maintenance")) {
            RecordingListener events = new RecordingListener();
            try (Broker broker =
                    Broker.start(SingleBroker.config(root.resolve(kind)).build(), events)) {
                SingleBroker.createAndSend(broker.address());
                // The lane may serve the partition before the conductor reports the leadership.
                events.expect("STARTING", "RUNNING", "+t-0@0");
                Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> thread.getName().equals("tidemark-1-" + kind))
                        .forEach(Thread::interrupt);
                events.expect("STARTING", "RUNNING", "+t-0@0", "-t-0@0", "FAILED");
                assertTrue(broker.state().cause().orElseThrow().toString().contains(kind), broker.state()::toString);
            }
        }
    }

    @Test
    void shouldServeAndCloseDespiteBlockedThrowingAndClosingListeners() {
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        try (Broker broker = Broker.start(SingleBroker.config(root).build(), listener)) {
            Runnable close = broker::close;
            RecordingListener unruly = new RecordingListener() {
                @Override
                void add(String event) {
                    release.join();
                    close.run();
                    super.add(event);
                    Thread.currentThread().interrupt();
                    throw new AssertionError("thrown by the test's listener");
                }
            };
            broker.addListener(unruly);
            assertEquals(0, SingleBroker.createAndSend(broker.address()));
            listener.expect("STARTING", "RUNNING", "+t-0@0");

            release.complete(true);
            unruly.expect("RUNNING", "+t-0@0", "-t-0@0", "CLOSED");
            assertEquals(Optional.empty(), broker.state().cause());
            assertTrue(Files.exists(root.resolve("tidemark.clean-stop")));
        }
    }
}
