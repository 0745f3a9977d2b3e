package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.CountingCoordination;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.Records;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.controller.VirtualCluster;
import io.tidemark.conductor.session.Registration;
import io.tidemark.coordination.Session;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.event.IsrOutcome;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@link IsrProposals} against an in-memory store that changes while the write is in flight. Caches each result.
 */
public final class IsrWrites {
    /**
     * Everything that the outcome depends on.
     *
     * @param by the leader that asks
     * @param from the record that it knows
     * @param proposed the record that it wants
     * @param seen who is registered when it asks
     * @param stored the record when the transaction arrives
     * @param registered who is registered then
     */
    public record Case(
            Replica by,
            PartitionState from,
            PartitionState proposed,
            List<BrokerRegistration> seen,
            PartitionState stored,
            List<BrokerRegistration> registered) {}

    private final IntPredicate conditions;
    private final Map<Case, Boolean> known = new HashMap<>();

    /** The predicate selects, by index, the transaction conditions that the store checks. */
    public IsrWrites(IntPredicate conditions) {
        this.conditions = conditions;
    }

    public int count() {
        return known.size();
    }

    public boolean isStored(Case one) {
        return known.computeIfAbsent(one, this::write);
    }

    private boolean write(Case one) {
        try (VirtualCluster cluster = new VirtualCluster()) {
            CountingCoordination client =
                    new CountingCoordination(cluster.client("leader"), txn -> cluster.with(conditions, txn));
            Map<Integer, KnownBroker> brokers = new TreeMap<>();
            one.seen().forEach(broker -> brokers.put(broker.broker(), Records.register(cluster, broker)));
            ClusterView view = new ClusterView();
            view.brokers(brokers);
            view.apply(Records.store(cluster, one.from()));
            Outcome outcome = new Outcome();
            IsrProposals proposals = new IsrProposals(
                    client, new CoordinationCalls(cluster.queue("leader")), view, cluster.random(), outcome);
            proposals.registration(
                    registration(cluster, client, brokers.get(one.by().broker())));
            client.hold();
            proposals.propose(Records.P0, one.proposed(), cluster.nowNs());
            cluster.settle();
            moveOn(cluster, one);
            client.release();
            cluster.settle();
            return outcome.isCommitted;
        }
    }

    private static Registration registration(
            VirtualCluster cluster, CountingCoordination client, @Nullable KnownBroker known) {
        KnownBroker self = Objects.requireNonNull(known, "a leader that asks is registered");
        Session session =
                client.openSession(VirtualCluster.TTL).toCompletableFuture().join();
        return new Registration(
                "c1",
                self.registration(),
                self.version(),
                cluster.entry(MetadataKeys.brokerIncarnation(self.registration().broker()))
                        .orElseThrow()
                        .version(),
                session);
    }

    private static void moveOn(VirtualCluster cluster, Case one) {
        Map<Integer, Long> before = incarnations(one.seen());
        Map<Integer, Long> after = incarnations(one.registered());
        before.forEach((broker, incarnation) -> {
            if (!incarnation.equals(after.get(broker))) {
                cluster.delete(MetadataKeys.brokerId(broker));
            }
        });
        for (BrokerRegistration broker : one.registered()) {
            if (!Objects.equals(before.get(broker.broker()), broker.incarnation())) {
                cluster.put(MetadataKeys.brokerIncarnation(broker.broker()), Long.toString(broker.incarnation()));
                cluster.put(
                        MetadataKeys.brokerId(broker.broker()),
                        new String(MetadataJson.encode(broker), StandardCharsets.UTF_8));
            }
        }
        if (!one.stored().equals(one.from())) {
            Records.overwrite(cluster, one.stored());
        }
    }

    private static Map<Integer, Long> incarnations(List<BrokerRegistration> brokers) {
        Map<Integer, Long> all = new HashMap<>();
        brokers.forEach(broker -> all.put(broker.broker(), broker.incarnation()));
        return all;
    }

    /** Captures the outcome for the lane. */
    private static final class Outcome implements IsrProposals.Events {
        private boolean isCommitted;

        @Override
        public void decided(
                PartitionId id, PartitionState proposed, IsrOutcome outcome, @Nullable PartitionState stored) {
            isCommitted = outcome == IsrOutcome.COMMITTED;
        }

        @Override
        public void partitionSeen(StoredPartition partition) {
            // Each case has its own view.
        }

        @Override
        public void registrationGone(String reason) {
            // Nothing was stored.
        }

        @Override
        public void attemptFailed(Throwable cause) {
            throw new AssertionError("the store in memory does not fail", cause);
        }
    }
}
