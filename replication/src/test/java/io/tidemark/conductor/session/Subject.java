package io.tidemark.conductor.session;

import io.tidemark.conductor.ConductorQueue;
import io.tidemark.conductor.cluster.BrokersWatch;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.controller.VirtualCluster;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.image.BrokerRegistration;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A broker session and its recorded events. */
final class Subject implements BrokerSession.Events {
    final List<Registration> registered = new ArrayList<>();
    final List<String> lost = new ArrayList<>();
    final List<Throwable> failures = new ArrayList<>();
    final FakeDirectory directory = new FakeDirectory();
    final Coordination client;
    final BrokerSession session;
    boolean wasRegisteredWhenLost;

    @Nullable
    String rejected;

    @Nullable
    String rollback;

    String waiting = "";
    boolean mayResume;
    final CompletableFuture<Boolean> refreshed = new CompletableFuture<>();
    Runnable onRegistered = () -> {};
    /** The result of a probe; null if there is no reply. */
    @Nullable
    Boolean isOtherServing = false;

    final List<String> lapsed = new ArrayList<>();
    /** The number of ended incarnations at each registration. */
    final List<Integer> lostBefore = new ArrayList<>();

    Subject(VirtualCluster cluster, int broker, String storageId) {
        this(cluster, broker, storageId, false);
    }

    Subject(VirtualCluster cluster, int broker, String storageId, boolean outlivesSessions) {
        client = cluster.client("broker-" + broker);
        ConductorQueue queue = cluster.queue("conductor-" + broker);
        session = new BrokerSession(
                client,
                new CoordinationCalls(queue),
                directory,
                new BrokerProfile(
                        broker,
                        "10.0.0." + broker,
                        7000 + broker,
                        1,
                        "",
                        storageId,
                        Path.of("data"),
                        VirtualCluster.TTL,
                        outlivesSessions,
                        null,
                        0,
                        FileNames.CASE_SENSITIVE,
                        RetentionRules.KEEP_ALL),
                cluster.random(),
                this);
        BrokersWatch.open(client, broker, queue, new BrokersWatch.Events() {
            @Override
            public void brokers(Map<Integer, KnownBroker> brokers) {
                session.brokersChanged();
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
                // The watch recovers by itself.
            }
        });
        cluster.onTick(session::tick);
    }

    @Override
    public void registered(Registration registration) {
        registered.add(registration);
        lostBefore.add(lost.size());
        onRegistered.run();
    }

    @Override
    public void lapsed(String reason) {
        lapsed.add(reason);
    }

    @Override
    public void lost(String reason) {
        lost.add(reason);
        wasRegisteredWhenLost = session.registration() != null;
    }

    @Override
    public CompletableFuture<Boolean> probe(BrokerRegistration other) {
        return isOtherServing == null ? new CompletableFuture<>() : CompletableFuture.completedFuture(isOtherServing);
    }

    @Override
    public void repairNeeded(String clusterId, Optional<String> evidence) {
        rollback = evidence.orElseThrow();
    }

    @Override
    public boolean mayResume() {
        return mayResume && lost.isEmpty();
    }

    @Override
    public CompletionStage<?> refreshRoles() {
        return refreshed;
    }

    @Override
    public void waiting(String reason) {
        waiting = reason;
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
        rejected = reason;
    }

    @Override
    public void attemptFailed(Throwable cause) {
        failures.add(cause);
    }
}
