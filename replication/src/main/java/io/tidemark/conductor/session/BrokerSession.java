package io.tidemark.conductor.session;

import io.tidemark.conductor.cluster.Backoff;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.controller.BrokerRegistration;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.SessionExpiredException;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.log.MetadataCheckpoint;
import io.tidemark.log.StorageException;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.partition.StoreRollback;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this broker registered: opens a session, registers under a new incarnation, and begins anew when either is
 * lost.
 *
 * <table>
 * <caption>Transitions</caption>
 * <tr><th>from</th><th>to</th><th>when</th></tr>
 * <tr><td>WAITING</td><td>OPENING</td><td>the time of the next attempt has come</td></tr>
 * <tr><td>OPENING</td><td>REGISTERING</td><td>a session is open</td></tr>
 * <tr><td>OPENING</td><td>WAITING</td><td>coordination cannot be reached</td></tr>
 * <tr><td>REGISTERING</td><td>REGISTERED</td><td>the registration was written, or found written by this
 * session</td></tr>
 * <tr><td>REGISTERING, REGISTERED</td><td>WAITING</td><td>the session ended, or the registration vanished</td></tr>
 * <tr><td>any</td><td>CLOSED</td><td>the broker closes, or is refused for good</td></tr>
 * </table>
 *
 * <p>A registration that is found is judged by its owner: this very session's is ours (an outcome was unknown); one of
 * another session but of our folder is our own stale one, since we hold the folder's lock, and is deleted
 * conditionally; anything else is another broker with our id, and this one refuses to start. Owned by the conductor,
 * but for {@link #giveUp}.
 */
public final class BrokerSession {
    /** Where the registration stands. */
    public enum State {
        /** Until the next attempt. */
        WAITING,
        /** A session is being opened. */
        OPENING,
        /** The session is open. */
        REGISTERING,
        /** The cluster knows this broker. */
        REGISTERED,
        /** For good. */
        CLOSED
    }

    /** What others do about it. Called on the conductor. */
    public interface Events {
        /**
         * The cluster knows this broker, under an incarnation that it never had before.
         *
         * @param registration what was written
         */
        void registered(Registration registration);

        /**
         * The session ran out, and this broker is one whose life goes on without it for a while: what needs no session
         * may go on until {@link #lost}, which comes before anything is registered anew.
         *
         * @param reason for the log
         */
        void lapsed(String reason);

        /**
         * The registration is over; whatever rests on it must be too.
         *
         * @param reason for the log
         */
        void lost(String reason);

        /**
         * This broker may not take part in the cluster, now or later.
         *
         * @param reason one line: what, where and what to do
         */
        void rejected(String reason);

        /**
         * An attempt failed; another will follow.
         *
         * @param cause why
         */
        void attemptFailed(Throwable cause);
    }

    private static final long RETRY_MIN_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long RETRY_MAX_NS = TimeUnit.SECONDS.toNanos(5);

    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final BrokerDirectory directory;
    private final BrokerProfile profile;
    private final RandomGenerator random;
    private final Events events;
    private final Backoff backoff;
    private State state = State.WAITING;
    private long nextAttemptNs;
    private long nowNs;
    /** Written before a registration is, so that {@link #giveUp} ends whatever may be registered. */
    private volatile @Nullable Session session;
    /** The last one that was given up; known to who gives up. */
    private @Nullable Session givenUp;

    private @Nullable Registration registration;
    /** Tells answers to this attempt from answers to attempts that were given up. */
    private int attempt;
    /** Whether a life goes on whose session is over. */
    private boolean hasLapsed;

    /**
     * Prepares the first attempt, which begins with the first {@link #tick}.
     *
     * @param coordination the service
     * @param calls continues its calls on the conductor
     * @param directory the broker's data folder
     * @param profile what is registered
     * @param random spreads attempts, and names a new cluster
     * @param events who is told
     */
    public BrokerSession(
            Coordination coordination,
            CoordinationCalls calls,
            BrokerDirectory directory,
            BrokerProfile profile,
            RandomGenerator random,
            Events events) {
        this.coordination = coordination;
        this.calls = calls;
        this.directory = directory;
        this.profile = profile;
        this.random = random;
        this.events = events;
        this.backoff = new Backoff(RETRY_MIN_NS, RETRY_MAX_NS, random);
        this.nextAttemptNs = Long.MIN_VALUE;
    }

    /**
     * Begins an attempt when it is time, and notices a session that ran out.
     *
     * @param now the time
     * @return count of things done
     */
    public int tick(long now) {
        nowNs = now;
        if (state == State.WAITING && (nextAttemptNs == Long.MIN_VALUE || nextAttemptNs - now <= 0)) {
            open();
            return 1;
        }
        if (state == State.REGISTERED && session != null && !session.isValid(Duration.ZERO)) {
            lapse("the session ran out: sessionId=" + session.id() + ", ttl=" + session.ttl());
            return 1;
        }
        return 0;
    }

    /**
     * Where the registration stands.
     *
     * @return the state
     */
    public State state() {
        return state;
    }

    /**
     * The current registration.
     *
     * @return it, or null unless {@link State#REGISTERED}
     */
    @Nullable
    public Registration registration() {
        return registration;
    }

    /**
     * What a watch saw of this broker's key. Anything but our own registration means that it was taken away.
     *
     * @param entry the entry, empty if the key is gone
     * @param revision of the store when it was seen; older ones than our registration prove nothing
     */
    public void ownKeySeen(Optional<Entry> entry, long revision) {
        Registration current = registration;
        if (current == null || revision < current.version().createRevision()) {
            return;
        }
        if (entry.isEmpty()
                || entry.get().version().createRevision() != current.version().createRevision()) {
            lose("the registration was taken away: key=" + MetadataKeys.brokerId(profile.brokerId()));
        }
    }

    /**
     * Gives the registration up because this broker cannot go on in this life.
     *
     * @param reason for the log
     */
    public void lose(String reason) {
        if (state == State.CLOSED) {
            return;
        }
        boolean wasAlive = state == State.REGISTERED || hasLapsed;
        endAttempt();
        hasLapsed = false;
        if (wasAlive) {
            events.lost(reason);
        }
        retryLater();
    }

    /**
     * Ends the session from outside, in place of a conductor that cannot. One thread, which is not the conductor's.
     *
     * @return false if none is open, or it was given up already
     */
    public boolean giveUp() {
        Session current = session;
        if (current == null || current == givenUp) {
            return false;
        }
        givenUp = current;
        // If its end cannot be confirmed, it ends with its time to live: nobody renews it any more.
        var unused = current.closeAsync();
        return true;
    }

    /** The session is over by time alone: maybe nobody else can reach the service either. */
    private void lapse(String reason) {
        if (state != State.REGISTERED || !profile.outlivesSessions()) {
            lose(reason);
            return;
        }
        endAttempt();
        hasLapsed = true;
        events.lapsed(reason);
        retryLater();
    }

    /**
     * Changes the registration to one that is about to end, so that others take over. It may be repeated: once it is
     * LEAVING, another write of it conflicts and changes nothing.
     *
     * @return completes when it was tried; fails if that could not be done, or nobody knows whether it was
     */
    CompletionStage<Void> announceLeaving() {
        Registration current = registration;
        if (current == null) {
            return CompletableFuture.completedStage(null);
        }
        Txn txn = Txn.builder()
                .update(
                        MetadataKeys.brokerId(profile.brokerId()),
                        MetadataJson.encode(current.broker().leaving()),
                        current.version())
                .build();
        return coordination.commit(txn).thenAccept(done -> {});
    }

    /**
     * Ends the registration for good.
     *
     * @return completes when the service has removed it, or fails if that was not confirmed; it then ends with its time
     *     to live
     */
    public CompletionStage<Void> close() {
        state = State.CLOSED;
        attempt++;
        registration = null;
        Session current = session;
        if (current == null) {
            return CompletableFuture.completedStage(null);
        }
        var ended = current.closeAsync();
        // Not earlier: if the conductor fails at that, it can still be given up.
        session = null;
        return ended;
    }

    private void endAttempt() {
        attempt++;
        registration = null;
        Session old = session;
        if (old != null) {
            // Its end frees our key; if that cannot be confirmed, the next attempt finds and deletes the key itself.
            calls.then(old.closeAsync(), done -> {}, events::attemptFailed);
        }
        session = null;
    }

    private void retryLater() {
        state = State.WAITING;
        nextAttemptNs = nowNs + backoff.nextNs();
    }

    private void open() {
        state = State.OPENING;
        int current = ++attempt;
        calls.then(
                coordination.openSession(profile.sessionTtl()),
                opened -> {
                    if (current != attempt) {
                        calls.then(opened.closeAsync(), done -> {}, events::attemptFailed);
                        return;
                    }
                    session = opened;
                    state = State.REGISTERING;
                    calls.then(
                            opened.terminated(),
                            end -> {
                                if (session == opened) {
                                    lapse("the session ended: sessionId=" + opened.id() + ", state=" + end);
                                }
                            },
                            failure -> failed(current, failure));
                    read(current, opened);
                },
                failure -> failed(current, failure));
    }

    /** What an attempt reads before it decides. */
    private record Found(
            Optional<Entry> clusterId,
            Optional<Entry> broker,
            Optional<Entry> incarnation,
            Optional<Entry> controllerEpoch,
            Optional<Entry> checkpoint,
            long knownEpoch,
            MetadataCheckpoint knownCheckpoint) {}

    private void read(int current, Session with) {
        // Taken before the reads: a value that the broker learns later may be newer than their results.
        long knownEpoch = directory.controllerEpoch();
        MetadataCheckpoint knownCheckpoint = directory.metadataCheckpoint();
        List<CompletableFuture<Optional<Entry>>> reads = new ArrayList<>();
        for (Key key : List.of(
                MetadataKeys.CLUSTER_ID,
                MetadataKeys.brokerId(profile.brokerId()),
                MetadataKeys.brokerIncarnation(profile.brokerId()),
                MetadataKeys.CONTROLLER_EPOCH,
                MetadataKeys.brokerCheckpoint(profile.brokerId()))) {
            reads.add(coordination.get(key, ReadMode.LINEARIZABLE).toCompletableFuture());
        }
        CompletionStage<Found> all = CompletableFuture.allOf(reads.toArray(CompletableFuture[]::new))
                .thenApply(done -> new Found(
                        reads.get(0).join(),
                        reads.get(1).join(),
                        reads.get(2).join(),
                        reads.get(3).join(),
                        reads.get(4).join(),
                        knownEpoch,
                        knownCheckpoint));
        calls.then(
                all,
                found -> {
                    if (current == attempt) {
                        decide(current, with, found);
                    }
                },
                failure -> failed(current, failure));
    }

    private void decide(int current, Session with, Found found) {
        if (found.clusterId().isEmpty() && directory.clusterId().isPresent()) {
            refuse("data folder belongs to another cluster, or the coordination store has lost its metadata:"
                    + " dataDirectory=" + profile.dataDirectory() + ", folderClusterId="
                    + directory.clusterId().get()
                    + ", storeClusterId=none; check the coordination URI and its path; if the store was lost, "
                    + StoreRollback.REPAIR);
            return;
        }
        if (found.clusterId().isEmpty()) {
            createCluster(current, with);
            return;
        }
        String clusterId = found.clusterId().get().valueText();
        Optional<StoreMarker> marker = StoreMarker.parse(clusterId);
        if (marker.isPresent()) {
            refuse(marker.get().problem());
            return;
        }
        try {
            String problem = storeProblem(clusterId, found);
            if (problem != null) {
                refuse(problem);
                return;
            }
            if (found.broker().isPresent()) {
                decideAbout(current, with, clusterId, found);
                return;
            }
            long counted = found.incarnation()
                    .map(entry -> MetadataJson.decodeNumber(entry.key().path(), entry.value()))
                    .orElse(0L);
            // A registration that was lost on its way left its number in the folder, where numbers only grow.
            long incarnation = Math.max(counted, directory.incarnation()) + 1;
            begin(current, with, clusterId, incarnation, found.incarnation());
        } catch (MetadataFormatException broken) {
            refuse("the coordination service holds a value that cannot be read: " + broken.getMessage());
        }
    }

    private @Nullable String storeProblem(String clusterId, Found found) {
        Optional<String> known = directory.clusterId();
        if (known.isPresent() && !known.get().equals(clusterId)) {
            return "data folder belongs to another cluster: dataDirectory=" + profile.dataDirectory()
                    + ", folderClusterId=" + known.get() + ", storeClusterId=" + clusterId
                    + "; check the coordination URI and its path, or use another data folder";
        }
        long epoch = found.controllerEpoch()
                .map(entry -> MetadataJson.decodeNumber(entry.key().path(), entry.value()))
                .orElse(0L);
        if (epoch < found.knownEpoch()) {
            return StoreRollback.message("key=" + MetadataKeys.CONTROLLER_EPOCH + ", storeEpoch=" + epoch
                    + ", folderEpoch=" + found.knownEpoch() + ", dataDirectory=" + profile.dataDirectory());
        }
        MetadataCheckpoint saved = found.knownCheckpoint();
        int id = profile.brokerId();
        // A rebuilt store has no checkpoints. Nor does a backup from before the first one, whose incarnation is lower.
        return found.checkpoint().isPresent()
                ? RollbackDetector.compare(MetadataKeys.brokerCheckpoint(id), found.checkpoint(), saved.sequence())
                : RollbackDetector.compare(
                        MetadataKeys.brokerIncarnation(id), found.incarnation(), saved.incarnation());
    }

    private void createCluster(int current, Session with) {
        UUID id = new UUID(random.nextLong(), random.nextLong());
        byte[] value = id.toString().getBytes(StandardCharsets.UTF_8);
        commit(current, Txn.builder().create(MetadataKeys.CLUSTER_ID, value).build(), result -> read(current, with));
    }

    private void decideAbout(int current, Session with, String clusterId, Found found) {
        Entry entry = found.broker().orElseThrow();
        BrokerRegistration other = MetadataJson.decodeBroker(entry.key().path(), entry.value());
        if (entry.isOwnedBy(with) && found.incarnation().isPresent()) {
            registeredAs(new Registration(
                    clusterId, other, entry.version(), found.incarnation().get().version(), with));
        } else if (other.storageId().equals(profile.storageId())) {
            // Deleted by its version: if it changed meanwhile, the next look decides anew.
            commit(current, Txn.builder().delete(entry.key(), entry.version()).build(), result -> read(current, with));
        } else {
            refuse("broker id is in use by another data folder: brokerId=" + profile.brokerId() + ", host="
                    + other.host() + ", port=" + other.port() + ", storageId=" + other.storageId()
                    + ", ownStorageId=" + profile.storageId() + "; give each broker its own id, or wait until the"
                    + " session of a broker that is gone has run out");
        }
    }

    private void begin(int current, Session with, String clusterId, long incarnation, Optional<Entry> counter) {
        calls.then(
                directory.beginIncarnation(clusterId, incarnation),
                kept -> {
                    if (current == attempt) {
                        register(current, with, clusterId, profile.at(incarnation, kept), counter);
                    }
                },
                failure -> {
                    if (failure instanceof StorageException) {
                        refuse("data folder cannot begin a new life: " + failure.getMessage());
                    } else {
                        failed(current, failure);
                    }
                });
    }

    private void register(
            int current, Session with, String clusterId, BrokerRegistration broker, Optional<Entry> counter) {
        if (hasLapsed) {
            hasLapsed = false;
            events.lost("the service answers again, a new life begins: incarnation=" + broker.incarnation());
        }
        Key counterKey = MetadataKeys.brokerIncarnation(profile.brokerId());
        byte[] count = MetadataJson.encodeNumber(broker.incarnation());
        Txn.Builder txn = Txn.builder();
        if (counter.isPresent()) {
            txn.update(counterKey, count, counter.get().version());
        } else {
            txn.create(counterKey, count);
        }
        txn.createEphemeral(MetadataKeys.brokerId(profile.brokerId()), MetadataJson.encode(broker), with);
        commit(current, txn.build(), result -> {
            if (result instanceof TxnResult.Committed committed) {
                registeredAs(new Registration(
                        clusterId,
                        broker,
                        committed.versions().get(1),
                        committed.versions().get(0),
                        with));
            } else {
                read(current, with);
            }
        });
    }

    private void registeredAs(Registration now) {
        state = State.REGISTERED;
        backoff.reset();
        registration = now;
        events.registered(now);
    }

    private void commit(int current, Txn txn, Consumer<TxnResult> then) {
        calls.then(
                coordination.commit(txn),
                result -> {
                    if (current == attempt) {
                        then.accept(result);
                    }
                },
                failure -> {
                    if (current != attempt) {
                        return;
                    }
                    if (failure instanceof OutcomeUnknownException) {
                        // The session is kept: if the write went through, the next look finds it owned by this session.
                        events.attemptFailed(failure);
                        Session with = session;
                        if (with != null) {
                            read(current, with);
                        }
                    } else {
                        failed(current, failure);
                    }
                });
    }

    private void refuse(String reason) {
        endAttempt();
        state = State.CLOSED;
        events.rejected(reason);
    }

    private void failed(int current, Throwable failure) {
        if (current != attempt || state == State.CLOSED) {
            return;
        }
        if (!(failure instanceof SessionExpiredException)) {
            events.attemptFailed(failure);
        }
        if (hasLapsed) {
            endAttempt();
            retryLater();
        } else {
            lose("registration failed: " + failure.getMessage());
        }
    }
}
