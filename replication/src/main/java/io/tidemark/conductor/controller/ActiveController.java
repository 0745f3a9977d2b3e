package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.Backoff;
import io.tidemark.conductor.cluster.BrokerLink;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.StateWrites;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.cluster.TopicEntries;
import io.tidemark.conductor.session.Registration;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerCore;
import io.tidemark.controller.ControllerDecisions;
import io.tidemark.controller.ControllerRequest;
import io.tidemark.controller.DrainBroker;
import io.tidemark.controller.TopicChange;
import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Leadership;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.partition.Successors;
import io.tidemark.transport.Transport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Executes the decisions of {@link ControllerCore} for one controller term. Every write checks the controller epoch in
 * the same transaction, and writes for different partitions run concurrently. One recursive watch covers all topics.
 *
 * <p>{@link #close} first drops pending decisions, timers and the watch. A write still in flight either committed
 * during the term or conflicts.
 */
final class ActiveController
        implements ControllerDecisions,
                BrokerLink.Context,
                TopicEntries.Receiver,
                TopicStorage.Term,
                AdminInboxes.Context {
    private static final long RETRY_MIN_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long RETRY_MAX_NS = TimeUnit.SECONDS.toNanos(2);

    private static final int PROBLEMS_MAX = 10;

    private final int brokerId;
    private final Registration registration;
    private final Leadership leadership;
    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final StateWrites stateWrites;
    private final ClusterView view;
    private final ControllerContext context;
    private final ControllerEvents events;
    private final Consumer<String> onSuperseded;
    private final ControllerCore core;
    private final StatePublisher publisher;
    private final TopicEntries entries;
    private final Backoff backoff;
    private final Map<UUID, TopicState> topics = new HashMap<>();
    private final PendingAdminRequests requests;
    private final BrokerWaits brokerWaits;
    private final TopicStorage storage;
    private final TopicRemoval removal;
    private final DrainStorage drains;
    private final List<Retry> retries = new ArrayList<>();
    private final Executor conductor;
    private final Watch watch;
    private @Nullable DeletionInbox deletionInbox;
    private long nextExpiryNs;
    private @Nullable AdminInboxes inboxes;
    private boolean areTopicsKnown;
    private boolean isStarted;
    private boolean isClosed;
    private long nowNs;

    private record Retry(long atNs, Runnable action) {}

    ActiveController(
            Registration self,
            Leadership leadership,
            ControllerContext context,
            ControllerEvents events,
            Consumer<String> onSuperseded,
            long nowNs) {
        this.brokerId = self.self().broker();
        this.registration = self;
        this.leadership = leadership;
        this.coordination = context.coordination();
        this.conductor = context.conductor();
        this.calls = new CoordinationCalls(conductor);
        this.stateWrites = new StateWrites(coordination, calls);
        this.view = context.view();
        this.context = context;
        this.events = events;
        this.onSuperseded = onSuperseded;
        this.core = new ControllerCore(
                leadership.term(), context.settings(), context.random(), this, context.isDeletionAllowed());
        this.publisher = new StatePublisher(this, context.random());
        this.entries = new TopicEntries(events::malformedValue);
        this.requests = new PendingAdminRequests(brokerId);
        this.brokerWaits = new BrokerWaits(coordination, calls, view, core::admin);
        this.storage = new TopicStorage(coordination, calls, leadership, this);
        this.removal = new TopicRemoval(coordination, calls, leadership, this);
        this.drains = new DrainStorage(coordination, calls, leadership, this, core);
        this.backoff = new Backoff(RETRY_MIN_NS, RETRY_MAX_NS, context.random());
        this.nowNs = nowNs;
        this.watch = coordination.watch(MetadataKeys.TOPICS, new WatchListener() {
            @Override
            public void onSnapshot(Listing state) {
                conductor.execute(() -> snapshot(state.entries()));
            }

            @Override
            public void onChanges(List<Change> changes, long revision) {
                conductor.execute(() -> changed(changes));
            }
        });
        drains.load(this::startWhenKnown);
    }

    void brokersChanged(long now) {
        nowNs = now;
        if (isClosed) {
            return;
        }
        if (isStarted) {
            core.onBrokers(view.registrations());
            core.onUnresponsive(view.suspected(), view.unreachable());
            requests.brokersChanged(view.registrations().keySet());
            publisher.onBrokers(view.registrations(), now);
            brokerWaits.brokersChanged();
        } else {
            startWhenKnown();
        }
    }

    /** Reports a dead process. Returns false if the term has not started; the caller must then report it again. */
    boolean processDead(Replica process, Collection<Replica> witnesses) {
        if (isStarted && !isClosed) {
            core.onProcessDead(process, witnesses);
        }
        return isStarted;
    }

    /** See {@link ControllerDriver#admin}. */
    boolean admin(ControllerRequest request, long waitNs, Consumer<@Nullable AdminResult> reply) {
        if (!isStarted || isClosed || !requests.hasRoom()) {
            return false;
        }
        long requestId = requests.begin(reply, nowNs, waitNs);
        if (request instanceof DrainBroker drain) {
            drains.handle(drain, result -> requests.reply(requestId, result));
        } else {
            brokerWaits.begin(requestId, request, nowNs, waitNs);
        }
        return true;
    }

    int tick(long now) {
        nowNs = now;
        if (isClosed) {
            return 0;
        }
        int count = publisher.tick(now) + requests.tick(now) + brokerWaits.tick(now);
        if (isStarted && nextExpiryNs - now <= 0) {
            nextExpiryNs = now + TopicRemoval.EXPIRY_INTERVAL_NS;
            removal.expireTombstones(context.epochClock().time());
            count++;
        }
        core.onThrottle(events.throttleRate());
        count += isStarted ? core.tick(now) : 0;
        if (!retries.isEmpty()) {
            List<Retry> due =
                    retries.stream().filter(retry -> retry.atNs() - now <= 0).toList();
            retries.removeAll(due);
            due.forEach(retry -> retry.action().run());
            count += due.size();
        }
        return count;
    }

    boolean isBusy() {
        return !retries.isEmpty() || requests.isBusy() || core.isBusy();
    }

    /** Ends the term and returns the callbacks of the unfinished admin requests. */
    List<Consumer<@Nullable AdminResult>> close() {
        isClosed = true;
        core.resign();
        retries.clear();
        brokerWaits.close();
        watch.close();
        DeletionInbox inbox = deletionInbox;
        if (inbox != null) {
            inbox.close();
        }
        if (inboxes != null) {
            inboxes.close();
        }
        publisher.close();
        return requests.close();
    }

    Leadership leadership() {
        return leadership;
    }

    boolean isStarted() {
        return isStarted;
    }

    private void snapshot(List<Entry> found) {
        if (isClosed) {
            return;
        }
        entries.clear();
        entries.read(found, this);
        if (areTopicsKnown) {
            return;
        }
        // The previous controller may have deleted a topic without publishing the deletion.
        List<UUID> missing = view.topics().stream()
                .map(TopicState::topicId)
                .filter(topicId -> !entries.has(topicId))
                .toList();
        removal.findDeleted(missing, deleted -> {
            deleted.forEach(events::topicDeleted);
            areTopicsKnown = true;
            startWhenKnown();
        });
    }

    /**
     * Starts once the topics and drains are listed, and the list of brokers has this broker's current registration. The
     * election can end before the watch delivers that. With an older list, which lacks broker 2 although it has
     * registered since, the controller would take a healthy broker's leaderships away.
     */
    private void startWhenKnown() {
        KnownBroker own = view.broker(brokerId);
        boolean areBrokersFresh = own != null
                && own.version().createRevision() == registration.version().createRevision();
        if (isStarted || !areTopicsKnown || !drains.isLoaded() || !areBrokersFresh) {
            return;
        }
        isStarted = true;
        view.topics().forEach(topic -> topics.put(topic.topicId(), topic));
        view.publish();
        core.onUnresponsive(view.suspected(), view.unreachable());
        core.start(view.image());
        // Orphans of the previous controller are unreferenced, and it is fenced.
        storage.remove(entries.withoutTopic());
        publisher.onBrokers(view.registrations(), nowNs);
        nextExpiryNs = nowNs + TopicRemoval.EXPIRY_INTERVAL_NS;
        deletionInbox = new DeletionInbox(coordination, conductor, leadership, this, events);
        inboxes = new AdminInboxes(coordination, conductor, leadership, this);
    }

    private void changed(List<Change> changes) {
        if (isClosed) {
            return;
        }
        List<Entry> put = new ArrayList<>();
        Set<Key> deleted = new HashSet<>();
        for (Change change : changes) {
            if (change instanceof Change.Put written) {
                put.add(written.entry());
                deleted.remove(written.entry().key());
            } else if (change instanceof Change.Deleted gone) {
                deleted.add(gone.key());
            }
        }
        entries.read(put, this);
        deleted.forEach(entries::deleted);
    }

    /** Only the controller watches all topics, so only it sees at once that a value is damaged or repaired. */
    Stream<String> metadataProblems() {
        ClusterImage image = view.image();
        Stream<String> hidden = image.topics().stream()
                .filter(topic -> image.completePartitions(topic) == 0)
                .map(topic -> "a topic is hidden, because a partition has no readable state: topic=" + topic.name());
        return Stream.concat(entries.problems(), hidden).limit(PROBLEMS_MAX);
    }

    @Override
    public void topic(TopicState topic) {
        // A restored store can have a topic again that an earlier controller has deleted.
        if (!view.isDeleted(topic.topicId())) {
            learn(topic);
            core.onTopic(topic);
        }
    }

    private void learn(TopicState topic) {
        if (view.isDeleted(topic.topicId())) {
            return;
        }
        TopicState before = topics.get(topic.topicId());
        if (before == null || topic.isNewerThan(before)) {
            topics.put(topic.topicId(), topic);
            view.apply(topic);
        }
    }

    @Override
    public void partition(StoredPartition partition) {
        events.partitionSeen(partition);
        if (isStarted && topics.containsKey(partition.id().topicId())) {
            core.onPartitionState(partition.id(), partition.state(), partition.version());
        }
    }

    // ControllerDecisions

    /** The write checks the controller epoch, so a controller that was replaced elects nobody (R12). */
    @Override
    public void writePartition(PartitionId id, StateVersion expected, PartitionState state) {
        TopicState topic = topics.get(id.topicId());
        if (topic == null) {
            throw new IllegalStateException("a decision about an unknown partition: partition=" + id);
        }
        Txn txn = leadership
                .guard(Txn.builder()
                        .update(
                                MetadataKeys.partitionState(topic.name(), id),
                                MetadataJson.encode(state),
                                new Version(expected.createRevision(), expected.modRevision(), expected.casToken())))
                .build();
        stateWrites.commit(
                txn,
                result -> {
                    if (isClosed) {
                        return;
                    }
                    if (result instanceof TxnResult.Committed committed) {
                        StateVersion version = StoredPartition.stateVersion(
                                committed.versions().get(0));
                        core.onWriteCommitted(id, state, version);
                    } else if (((TxnResult.Conflict) result).opIndex() > 0) {
                        onSuperseded.accept("a write was fenced by a later controller epoch: partition=" + id);
                    } else {
                        core.onWriteConflict(id);
                        read(topic, id);
                    }
                },
                failure -> {
                    if (!isClosed) {
                        events.attemptFailed(failure);
                        core.onWriteUnknown(id);
                        later(() -> read(topic, id));
                    }
                });
    }

    private void read(TopicState topic, PartitionId id) {
        calls.then(
                coordination.get(MetadataKeys.partitionState(topic.name(), id), ReadMode.LINEARIZABLE),
                found -> {
                    backoff.reset();
                    if (!isClosed) {
                        found.ifPresent(entry -> entries.read(List.of(entry), this));
                    }
                },
                failure -> {
                    if (!isClosed) {
                        events.attemptFailed(failure);
                        later(() -> read(topic, id));
                    }
                });
    }

    @Override
    public void storeTopic(long requestId, TopicChange change) {
        requests.awaitReplicas(requestId, change);
        storage.store(change, new TopicStorage.Outcome() {
            @Override
            public void stored(List<VersionedState> partitions) {
                learn(change.topic());
                core.onTopicStored(requestId, partitions);
            }

            @Override
            public void notStored(Optional<String> reason) {
                core.onTopicNotStored(requestId, reason);
            }
        });
    }

    @Override
    public void publish(PartitionId id, PartitionState state, StateVersion version) {
        TopicState topic = topics.get(id.topicId());
        if (topic != null) {
            events.partitionSeen(new StoredPartition(topic, id, state, version));
        }
        publisher.publish(id);
    }

    @Override
    public void deleteTopic(long requestId, TopicState topic) {
        requests.awaitDeletion(requestId, topic, view.registrations().keySet());
        removal.delete(topic, context.epochClock().time(), new TopicRemoval.Outcome() {
            @Override
            public void deleted() {
                core.onTopicDeleted(requestId);
            }

            @Override
            public void notDeleted(String reason) {
                core.onTopicNotDeleted(requestId, reason);
            }
        });
    }

    @Override
    public void publishTopic(TopicState topic) {
        learn(topic);
        events.topicChanged(topic);
        // Every partition state carries its topic.
        publisher.publish(new PartitionId(topic.topicId(), 0));
    }

    @Override
    public void publishDeletion(TopicState topic) {
        topics.remove(topic.topicId());
        entries.forget(topic.topicId());
        events.topicDeleted(topic.topicId());
        publisher.publishDeletion(topic.topicId());
    }

    @Override
    public void publishOfflineReason(PartitionId id, String reason) {
        view.finding(id, reason);
        publisher.publish(id);
    }

    @Override
    public void askLogEnd(PartitionId id, Replica replica) {
        if (replica.broker() == brokerId) {
            // Deferred, because the core is not reentrant.
            conductor.execute(() -> events.logEnd(id).ifPresent(end -> logEnd(id, replica, end)));
        } else {
            publisher.askLogEnd(id, replica.broker());
        }
    }

    @Override
    public Optional<Successors> askSuccessors(PartitionId id, PartitionState state) {
        if (state.leader().broker() == brokerId) {
            return Optional.of(events.prepareHandover(id, state));
        }
        publisher.askSuccessors(id, state.leader().broker());
        return Optional.empty();
    }

    @Override
    public void successors(PartitionId id, Successors successors) {
        core.onSuccessors(id, successors);
    }

    @Override
    public void growthStalled(int broker, int partitions, long pauseNs) {
        events.growthStalled(broker, partitions, pauseNs);
    }

    @Override
    public void logEnd(PartitionId id, Replica replica, LogEnd end) {
        if (!isClosed) {
            core.onLogEnd(id, replica, end);
        }
    }

    @Override
    public void reply(long requestId, AdminResult result) {
        if (!brokerWaits.withholds(requestId, result, nowNs)) {
            requests.reply(requestId, result);
        }
    }

    // TopicStorage.Term and AdminInboxes.Context

    @Override
    public boolean submit(ControllerRequest request, Consumer<@Nullable AdminResult> reply) {
        return admin(request, 0, reply);
    }

    @Override
    public void inboxRejected(Key key, String reason) {
        events.inboxRejected(key, reason);
    }

    @Override
    public boolean isOver() {
        return isClosed;
    }

    @Override
    public void superseded(String reason) {
        onSuperseded.accept(reason);
    }

    @Override
    public void attemptFailed(Throwable cause) {
        events.attemptFailed(cause);
    }

    @Override
    public void later(Runnable action) {
        retries.add(new Retry(nowNs + backoff.nextNs(), action));
    }

    // BrokerLink.Context

    @Override
    public Transport transport() {
        return context.transport();
    }

    @Override
    public Handshakes handshakes() {
        return context.handshakes();
    }

    @Override
    public ClusterView view() {
        return view;
    }

    @Override
    public int brokerId() {
        return brokerId;
    }

    @Override
    public long controllerEpoch() {
        return leadership.term();
    }

    @Override
    public void superseded(long epoch) {
        onSuperseded.accept("a broker has seen a later controller: epoch=" + epoch);
    }

    @Override
    public void linkLost(int broker, long broken) {
        if (!isClosed) {
            events.linkLost(broker, broken);
        }
    }

    @Override
    public void acknowledged(int broker, List<StoredPartition> states, List<UUID> deleted) {
        requests.acknowledged(broker, states, deleted);
    }
}
