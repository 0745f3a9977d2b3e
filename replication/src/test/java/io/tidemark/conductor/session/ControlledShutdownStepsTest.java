package io.tidemark.conductor.session;

import static io.tidemark.conductor.cluster.Records.P0;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.conductor.ConductorQueue;
import io.tidemark.conductor.cluster.BrokersWatch;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.Records;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.controller.VirtualCluster;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.partition.Successors;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 1 leaves; brokers 2 and 3 stay. */
class ControlledShutdownStepsTest {
    private static final Replica ONE = new Replica(1, 1);
    private static final Replica TWO = new Replica(2, 2);
    private static final Replica THREE = new Replica(3, 3);
    private static final Duration LIMIT = Duration.ofSeconds(2);

    private final VirtualCluster cluster = new VirtualCluster();
    private @Nullable Subject made;

    @BeforeEach
    void register() {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        Records.register(cluster, Records.broker(2, 2));
        Records.register(cluster, Records.broker(3, 3));
        Subject subject = new Subject();
        made = subject;
        cluster.await("registered", () -> subject.registered.size() == 1);
        cluster.advance(Duration.ofMillis(100));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private Subject subject() {
        Subject subject = made;
        if (subject == null) {
            throw new AssertionError("not registered");
        }
        return subject;
    }

    // C-06: a LEAVING broker serves until the partition has another leader and an ISR without it.
    @Test
    void shouldStayUntilOthersHaveTakenOver() {
        Subject subject = subject();
        subject.see(Records.state(ONE, TWO, THREE));
        CompletableFuture<Void> left = subject.leave();
        cluster.advance(Duration.ofMillis(500));

        assertEquals(BrokerRegistration.Status.LEAVING, registration().status());
        assertEquals(List.of("leaving"), subject.events);
        assertFalse(left.isDone());

        subject.see(Records.state(ONE, TWO, THREE).withLeader(TWO, List.of(TWO, THREE), List.of()));
        cluster.await("left", left::isDone);

        assertEquals(List.of("leaving", "end"), subject.events);
        assertTrue(cluster.entry(MetadataKeys.brokerId(1)).isEmpty(), "it is registered");
    }

    // C-06: a follower leaves when its leader has dropped it.
    @Test
    void shouldStayInTheIsrUntilTheLeaderDropsIt() {
        Subject subject = subject();
        PartitionState state = Records.state(TWO, ONE, THREE);
        subject.see(state);
        CompletableFuture<Void> left = subject.leave();
        cluster.advance(Duration.ofMillis(500));
        assertFalse(left.isDone());

        subject.see(state.withIsr(List.of(TWO, THREE), List.of()));
        cluster.await("left", left::isDone);

        assertEquals(List.of("leaving", "end"), subject.events);
    }

    // Waiting is useless if no other ISR member is running, or the leader is gone or also leaving.
    @Test
    void shouldNotWaitForPartitionsWithoutASuccessor() {
        Subject subject = subject();
        subject.see(Records.state(ONE, new Replica(2, 1)));
        long beganNs = cluster.nowNs();
        CompletableFuture<Void> left = subject.leave();
        cluster.await("left", left::isDone);

        assertTrue(cluster.nowNs() - beganNs < LIMIT.toNanos() / 4, "it waited");
        assertEquals(List.of("leaving", "end"), subject.events);
    }

    // R14a: a controller that does not ask the leader elects a successor as soon as it sees LEAVING.
    @Test
    void shouldGiveItsFollowersAHeadStartBeforeItAnnounces() {
        Subject subject = subject();
        subject.see(Records.state(ONE, TWO, THREE));
        subject.areFollowersBehind = true;
        var unused = subject.leave();

        cluster.advance(Duration.ofMillis(400));
        assertEquals(BrokerRegistration.Status.RUNNING, registration().status());
        cluster.advance(Duration.ofMillis(200));
        assertEquals(BrokerRegistration.Status.LEAVING, registration().status());
    }

    // R14a: the ELR member is elected once the leader has deregistered.
    @Test
    void shouldWaitForARegisteredMemberOfTheElrToCatchUp() {
        Subject subject = subject();
        subject.see(Records.state(ONE, TWO, THREE).withIsr(List.of(ONE), List.of(TWO)));
        subject.areFollowersBehind = true;
        CompletableFuture<Void> left = subject.leave();
        cluster.advance(LIMIT.dividedBy(2));
        assertFalse(left.isDone());

        subject.areFollowersBehind = false;
        cluster.advance(Duration.ofMillis(100));
        assertTrue(left.isDone());
    }

    @Test
    void shouldNotPauseAPartitionWithoutAnotherMember() {
        Subject subject = subject();
        cluster.delete(MetadataKeys.brokerId(2));
        cluster.advance(Duration.ofMillis(100));
        subject.see(Records.state(ONE, TWO, THREE).withIsr(List.of(ONE), List.of()));
        CompletableFuture<Void> left = subject.leave();
        cluster.await("left", left::isDone);

        assertEquals(0, subject.handoverRequests);
    }

    // CO-12: the coordination service is down.
    @Test
    void shouldEndInTimeWhenCoordinationIsDown() {
        Subject subject = subject();
        subject.see(Records.state(ONE, TWO, THREE));
        cluster.faults().partition(subject.client);
        long beganNs = cluster.nowNs();
        var unused = subject.leave();
        cluster.await("ended", () -> subject.events.contains("end"));

        assertEquals(LIMIT, Duration.ofNanos(cluster.nowNs() - beganNs));
        assertFalse(subject.shutdown.isInFlight());
    }

    // CO-12: the coordination service fails during the handover.
    @Test
    void shouldEndInTimeWhenCoordinationGoesAwayMeanwhile() {
        Subject subject = subject();
        subject.see(Records.state(ONE, TWO, THREE));
        long beganNs = cluster.nowNs();
        var unused = subject.leave();
        cluster.await("announced", () -> registration().status() == BrokerRegistration.Status.LEAVING);
        cluster.faults().partition(subject.client);
        cluster.await("ended", () -> subject.events.contains("end"));

        assertEquals(LIMIT, Duration.ofNanos(cluster.nowNs() - beganNs));
    }

    @Test
    void shouldAnnounceOnceWhenTheReplyIsLost() {
        Subject subject = subject();
        subject.see(Records.state(ONE, TWO, THREE).withLeader(TWO, List.of(TWO, THREE), List.of()));
        cluster.faults().dropNextReply(subject.client);
        CompletableFuture<Void> left = subject.leave();
        cluster.await("left", left::isDone);

        assertEquals(List.of("leaving", "end"), subject.events);
    }

    @Test
    void shouldAnnounceAgainWhenTheRequestIsLost() {
        Subject subject = subject();
        subject.see(Records.state(ONE, TWO, THREE));
        cluster.faults().dropNextRequest(subject.client);
        var unused = subject.leave();

        cluster.await("announced", () -> registration().status() == BrokerRegistration.Status.LEAVING);
        assertEquals(1, subject.failures.size());
    }

    @Test
    void shouldEndAtOnceWhenTheRegistrationIsLost() {
        Subject subject = subject();
        subject.see(Records.state(ONE, TWO, THREE));
        CompletableFuture<Void> left = subject.leave();
        subject.session.lose("a test");
        cluster.await("left", left::isDone);

        assertEquals(List.of("leaving", "lost a test", "end"), subject.events);
    }

    private BrokerRegistration registration() {
        Entry entry = cluster.entry(MetadataKeys.brokerId(1)).orElseThrow();
        return MetadataJson.decodeBroker(entry.key().path(), entry.value());
    }

    /** Broker 1, without anything that it would lead. */
    private final class Subject implements BrokerSession.Events, BrokersWatch.Events, ControlledShutdown.Host {
        private final List<String> events = new ArrayList<>();
        private final List<Registration> registered = new ArrayList<>();
        private final List<Throwable> failures = new ArrayList<>();
        private final ClusterView view = new ClusterView();
        private final Coordination client = cluster.client("broker-1");
        private final BrokerSession session;
        private final ControlledShutdown shutdown;
        private boolean areFollowersBehind;
        private int handoverRequests;

        private Subject() {
            ConductorQueue queue = cluster.queue("conductor");
            CoordinationCalls calls = new CoordinationCalls(queue);
            session = new BrokerSession(
                    client,
                    calls,
                    new FakeDirectory(),
                    new BrokerProfile(
                            1,
                            "10.0.0.1",
                            7001,
                            1,
                            "",
                            "storage-1",
                            Path.of("data"),
                            VirtualCluster.TTL,
                            false,
                            null,
                            0,
                            FileNames.CASE_SENSITIVE,
                            RetentionRules.KEEP_ALL),
                    cluster.random(),
                    this);
            shutdown = new ControlledShutdown(1, LIMIT.toNanos(), view, session, calls, this);
            BrokersWatch.open(client, 1, queue, this);
            cluster.onTick(now -> {
                shutdown.tick(now);
                if (session.state() != BrokerSession.State.CLOSED) {
                    session.tick(now);
                }
            });
        }

        private void see(PartitionState state) {
            view.apply(new StoredPartition(Records.TOPIC, P0, state, new StateVersion(1, state.partitionEpoch(), 1)));
        }

        private CompletableFuture<Void> leave() {
            CompletableFuture<Void> left = new CompletableFuture<>();
            shutdown.begin(cluster.nowNs(), left);
            return left;
        }

        @Override
        public void leaving() {
            events.add("leaving");
        }

        @Override
        public Optional<Successors> prepareHandover(PartitionId id, PartitionState state) {
            handoverRequests++;
            return Optional.of(areFollowersBehind ? Successors.none(state) : Successors.all(state));
        }

        @Override
        public CompletionStage<Void> end() {
            events.add("end");
            return session.close();
        }

        @Override
        public void registered(Registration registration) {
            registered.add(registration);
        }

        @Override
        public void lapsed(String reason) {
            events.add("lapsed " + reason);
        }

        @Override
        public void lost(String reason) {
            events.add("lost " + reason);
        }

        @Override
        public CompletableFuture<Boolean> probe(BrokerRegistration other) {
            return CompletableFuture.completedFuture(false);
        }

        @Override
        public void repairNeeded(String clusterId, Optional<String> evidence) {
            rejected(evidence.toString());
        }

        @Override
        public boolean mayResume() {
            return false;
        }

        @Override
        public CompletionStage<?> refreshRoles() {
            return CompletableFuture.completedStage(null);
        }

        @Override
        public void waiting(String reason) {
            rejected(reason);
        }

        @Override
        public String lostStoreAdvice(String clusterId, boolean isTaken, boolean isStarting) {
            return "isTaken=" + isTaken;
        }

        @Override
        public CompletionStage<Optional<String>> findLostState() {
            return CompletableFuture.completedStage(Optional.empty());
        }

        @Override
        public CompletionStage<?> prepare(Set<String> divergedLogs) {
            return CompletableFuture.completedStage(null);
        }

        @Override
        public void rejected(String reason) {
            throw new AssertionError(reason);
        }

        @Override
        public void brokers(Map<Integer, KnownBroker> brokers) {
            view.brokers(brokers);
        }

        @Override
        public void ownKey(Optional<Entry> entry, long revision) {
            session.ownKeySeen(entry, revision);
        }

        @Override
        public void malformedValue(MetadataFormatException broken) {
            throw broken;
        }

        @Override
        public void attemptFailed(Throwable cause) {
            failures.add(cause);
        }
    }
}
