package io.tidemark.conductor.session;

import io.tidemark.conductor.cluster.Backoff;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationClosedException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.SessionExpiredException;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.log.StorageException;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.OutdatedRegistrations;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.image.BrokerRegistration;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the broker registered: opens a session, registers under a new incarnation, and starts over when either is lost.
 * After an outage, it resumes the incarnation that has kept serving instead (R10c).
 * {@link State} advances in declaration order and returns to WAITING after a failure.
 *
 * <p>An existing registration is handled according to its owner. If this session owns it, a write with an unknown
 * outcome succeeded. If it was made from these same files, it is stale (this process holds the directory lock) and is
 * deleted conditionally. Otherwise another directory or another copy of this one made it, and the registered address is
 * probed. A start fails if another directory's broker replies there. It waits for the registration to end if none
 * does, because that broker may be its dead predecessor.
 */
public final class BrokerSession {
    /** The progress of the current registration attempt. */
    public enum State {
        WAITING,
        OPENING,
        REGISTERING,
        /** A lapsed incarnation writes its registration again. Others skip this state and the next. */
        RESUMING,
        REFRESHING,
        REGISTERED,
        /** Final: the broker was closed or rejected. */
        CLOSED
    }

    /** Receives changes of this broker's registration. */
    public interface Events extends RollbackDetector.Events {
        void registered(Registration registration);

        /** The session expired, but the incarnation keeps serving until it is {@link #registered} or {@link #lost}. */
        void lapsed(String reason);

        /** Returns whether the incarnation serves without a lease, and could continue in another session. */
        boolean mayResume();

        /** Completes when the lanes have applied the partition states that the store has now. */
        CompletionStage<?> refreshRoles();

        /** The incarnation has ended; everything that depends on it must stop. */
        void lost(String reason);

        /** The broker is permanently barred from the cluster. */
        void rejected(String reason);

        /** A running broker cannot register until an operator acts, and keeps trying. */
        void waiting(String reason);

        /** Returns how to get the cluster back into a store that is empty, or is taken by another cluster. */
        String lostStoreAdvice(String clusterId, boolean isTaken, boolean isStarting);

        /** See {@link RollbackDetector#findLostState}. */
        CompletionStage<Optional<String>> findLostState();

        /** Precedes each incarnation. The named logs must be quarantined. */
        CompletionStage<?> prepare(Set<String> divergedLogs);

        /** Asks whether a registered incarnation is serving at its address. Completing the result ends the probe. */
        CompletableFuture<Boolean> probe(BrokerRegistration other);
    }

    private static final long RETRY_MIN_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long RETRY_MAX_NS = TimeUnit.SECONDS.toNanos(5);
    /**
     * The other brokers wait only one TTL for a lapsed one (R10c). With a TTL of 6 s it waits at most 1 s between
     * attempts, because the usual backoff of up to 5 s could use most of that time.
     */
    private static final int LAPSED_ATTEMPTS_PER_TTL = 6;

    /** A closed client stays closed, but one attempt may meet the client that a live move has just replaced. */
    private static final int CLOSED_ATTEMPTS_MAX = 3;

    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final BrokerDirectory directory;
    private final BrokerProfile profile;
    private final RandomGenerator random;
    private final Events events;

    private final Backoff backoff;
    private final PendingProbe probe = new PendingProbe();
    private State state = State.WAITING;
    private long nextAttemptNs;
    private long nowNs;
    private int closedAttempts;
    /** Set before registering, so that {@link #abandon} covers any registration. */
    private volatile @Nullable Session session;
    /** Accessed only by the watchdog thread. */
    private @Nullable Session abandoned;

    private @Nullable Registration registration;
    /** Identifies the current attempt, so that results of earlier ones are ignored. */
    private int attempt;
    /** Whether the incarnation is still serving after its session expired. */
    private boolean hasLapsed;
    /** The registration whose renewals have stopped. Null if its session ended suddenly, as after a pause. */
    private @Nullable BrokerRegistration resumable;
    /** A running broker waits for its disk or for the repair of a value, whereas a starting one reports the fault. */
    private boolean hasRegistered;

    /** Whether the last attempt found another process's registration, whose end makes the next attempt due. */
    private boolean isBlocked;

    /** The first incarnation that this process began. */
    private long firstIncarnation = Long.MAX_VALUE;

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

    public int tick(long now) {
        nowNs = now;
        if (state == State.WAITING && (nextAttemptNs == Long.MIN_VALUE || nextAttemptNs - now <= 0)) {
            open();
            return 1;
        }
        if (probe.isOverdue(now)) {
            failed(
                    attempt,
                    new RegistrationBlockedException(
                            "the broker id is registered by a process that does not reply:" + " brokerId="
                                    + profile.brokerId() + "; waiting for it to reply or for its session to expire"));
            return 1;
        }
        if (state == State.REGISTERED && session != null && !session.isValid(Duration.ZERO)) {
            lapse("the session expired: sessionId=" + session.id() + ", ttl=" + session.ttl());
            return 1;
        }
        if (registration != null) {
            resumable = events.mayResume() ? registration.broker() : null;
        }
        return 0;
    }

    public State state() {
        return state;
    }

    /** Returns whether this process has ever been registered. */
    public boolean hasRegistered() {
        return hasRegistered;
    }

    /** Returns the registration, or null unless {@link State#REGISTERED}. */
    @Nullable
    public Registration registration() {
        return registration;
    }

    /** Replaces the registration with that of the same incarnation in another store. */
    void renew(Registration moved) {
        registration = moved;
    }

    /** Makes the next attempt due if the last one has found a registration that may have ended now. */
    public void brokersChanged() {
        if (isBlocked) {
            isBlocked = false;
            nextAttemptNs = nowNs;
        }
    }

    /** Ends the incarnation if its key was deleted or replaced. Ignores revisions older than the registration. */
    public void ownKeySeen(Optional<Entry> entry, long revision) {
        Registration current = registration;
        if (current == null || revision < current.version().createRevision()) {
            return;
        }
        if (entry.isEmpty()
                || entry.get().version().createRevision() != current.version().createRevision()) {
            lose("the registration was deleted or replaced: key=" + MetadataKeys.brokerId(profile.brokerId()));
        }
    }

    /** Ends the incarnation and schedules a new registration. */
    public void lose(String reason) {
        if (state == State.CLOSED) {
            return;
        }
        boolean wasAlive = state == State.REGISTERED || hasLapsed;
        try {
            // Once the session is closed, another broker may lead. This one must have stopped before.
            if (wasAlive) {
                events.lost(reason);
            }
        } finally {
            endAttempt();
            hasLapsed = false;
        }
        retryLater();
    }

    /** Ends an incarnation that has outlived its session, if there is one, and makes the next attempt due. */
    public void endLapse(String reason) {
        if (hasLapsed && state != State.CLOSED) {
            events.lost(reason);
            hasLapsed = false;
            if (state == State.RESUMING || state == State.REFRESHING) {
                endAttempt();
                state = State.WAITING;
            }
            backoff.reset();
            nextAttemptNs = nowNs;
        }
    }

    /** Closes the session from the watchdog thread. Returns false if there is none or this was already done. */
    public boolean abandon() {
        Session current = session;
        if (current == null || current == abandoned) {
            return false;
        }
        // If the close fails, the session expires, because it is no longer renewed.
        var unused = current.closeAsync();
        abandoned = current;
        return true;
    }

    /** Handles session expiry, which may be an outage that affects every broker. */
    private void lapse(String reason) {
        if (state == State.REGISTERED && profile.outlivesSessions()) {
            hasLapsed = true;
            events.lapsed(reason);
        }
        startOver(reason);
    }

    private void startOver(String reason) {
        if (hasLapsed) {
            endAttempt();
            retryLater();
        } else {
            lose(reason);
        }
    }

    /** Marks the registration as LEAVING. Safe to retry: a second write conflicts. */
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

    /** Deregisters permanently. If the result fails, the registration remains until the session expires. */
    public CompletionStage<Void> close() {
        state = State.CLOSED;
        attempt++;
        probe.end();
        registration = null;
        Session current = session;
        if (current == null) {
            return CompletableFuture.completedStage(null);
        }
        var ended = current.closeAsync();
        // Cleared last, so that the watchdog can still close the session if the call above fails.
        session = null;
        return ended;
    }

    private void endAttempt() {
        attempt++;
        probe.end();
        registration = null;
        Session old = session;
        if (old != null) {
            // Closing removes the key. If that fails, the next attempt deletes it.
            calls.then(old.closeAsync(), done -> {}, events::attemptFailed);
        }
        session = null;
    }

    private void retryLater() {
        state = State.WAITING;
        long maxNs = hasLapsed ? profile.sessionTtl().toNanos() / LAPSED_ATTEMPTS_PER_TTL : RETRY_MAX_NS;
        nextAttemptNs = nowNs + Math.min(backoff.nextNs(), maxNs);
    }

    private void open() {
        state = State.OPENING;
        isBlocked = false;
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

    private void read(int current, Session with) {
        var all = RegistrationKeys.read(coordination, directory, profile.brokerId(), events::findLostState);
        then(current, all, found -> decide(current, with, found));
    }

    /** Continues or fails the attempt, unless it has ended. */
    private <T> void then(int current, CompletionStage<T> step, Consumer<T> next) {
        calls.then(
                step,
                result -> {
                    if (current == attempt) {
                        next.accept(result);
                    }
                },
                failure -> failed(current, failure));
    }

    private void decide(int current, Session with, RegistrationKeys found) {
        if (found.clusterId().isEmpty() && directory.clusterId().isPresent()) {
            awaitOwnCluster(
                    current,
                    RegistrationProblems.emptyStore(
                            profile, directory.clusterId().get()),
                    false);
            return;
        }
        if (found.clusterId().isEmpty()) {
            commit(current, RegistrationKeys.newCluster(random), result -> read(current, with));
            return;
        }
        String clusterId = found.clusterId().get().valueText();
        Optional<StoreMarker> marker = StoreMarker.parse(clusterId);
        if (marker.isPresent() && (marker.get().isFollowed() || marker.get().kind() == StoreMarker.Kind.MOVING)) {
            // The next attempt follows the marker, or finds the move aborted.
            failed(current, new ConnectionLostException(marker.get().problem()));
            return;
        }
        Optional<String> foreign = found.foreignProblem(directory, profile);
        if (foreign.isPresent()) {
            // The command replaces a repair that was started with a mistyped id.
            awaitOwnCluster(
                    current, foreign.get(), marker.filter(StoreMarker::isRepair).isEmpty());
            return;
        }
        if (marker.isPresent()) {
            obey(current, marker.get());
            return;
        }
        if (found.controllerEpoch().filter(StoreMarker::isFenced).isPresent()) {
            // The keys are read separately, so a freeze can begin or end between two reads.
            failed(current, new ConnectionLostException("a move has fenced key=" + MetadataKeys.CONTROLLER_EPOCH));
            return;
        }
        try {
            Optional<String> evidence =
                    Optional.ofNullable(found.rollback(profile)).or(found::lostState);
            boolean needsRepair = evidence.isPresent() || MetadataJson.isAbsenceMark(found.checkpoint());
            if (!needsRepair && found.broker().isPresent()) {
                resolveExisting(current, with, clusterId, found);
            } else if (found.outdatedBrokers().stream().anyMatch(id -> id != profile.brokerId())) {
                awaitUpgrade(current, OutdatedRegistrations.problem(found.outdatedBrokers()));
            } else if (needsRepair) {
                beginRepair(current, clusterId, evidence, found.broker());
            } else {
                resumeOrBegin(current, with, clusterId, found);
            }
        } catch (MetadataFormatException broken) {
            if (hasRegistered) {
                failed(current, broken);
            } else {
                reject("the coordination service holds a value that cannot be read: " + broken.getMessage());
            }
        }
    }

    private void resumeOrBegin(int current, Session with, String clusterId, RegistrationKeys found) {
        long counted = MetadataJson.numberOf(found.incarnation());
        // A lost registration request has already used an incarnation in the directory.
        long incarnation = Math.max(counted, directory.incarnation()) + 1;

        prepare(current, counted, () -> {
            BrokerRegistration old = resumable;
            // Incarnation 7 resumes only if both counters are still 7 (R10c). An 8 in the store may be another
            // process's, and an 8 on the disk shows that this one has begun the next incarnation.
            if (old != null && old.incarnation() == counted && incarnation == counted + 1 && events.mayResume()) {
                resume(current, with, old, found);
            } else {
                begin(current, with, clusterId, incarnation, found);
            }
        });
    }

    /**
     * Waits until no outdated broker is registered (R12b). This follows the removal of the broker's own stale
     * registration, so that the brokers of a killed cluster need not wait for each other's sessions to expire. It
     * precedes a repair, which would end the outdated registrations and let this broker register before them.
     */
    private void awaitUpgrade(int current, String reason) {
        endLapse(reason);
        if (hasRegistered) {
            events.waiting(reason);
        }
        failed(current, new RegistrationBlockedException(reason));
    }

    private void obey(int current, StoreMarker marker) {
        if (marker.isRepair()) {
            events.repairNeeded(marker.clusterId(), Optional.empty());
        } else if (marker.moved()) {
            // The broker needs another URI, and so a restart.
            reject(marker.problem());
        } else {
            endLapse(marker.problem());
            rejectOrWait(current, marker.problem());
        }
    }

    private void awaitOwnCluster(int current, String problem, boolean isTaken) {
        String own = directory.clusterId().orElseThrow();
        rejectOrWait(current, problem + "; " + events.lostStoreAdvice(own, isTaken, !hasRegistered));
    }

    /** A start fails, because its configuration may be wrong. That of a running broker has worked. */
    private void rejectOrWait(int current, String reason) {
        if (hasRegistered) {
            events.waiting(reason);
            failed(current, new ConnectionLostException(reason));
        } else {
            reject(reason);
        }
    }

    /**
     * Begins a repair, unless a starting broker finds its original serving. Suppose that a cluster was cloned for a
     * test, where the checkpoint of broker 2 has risen from 20 to 26. Started on the original store, the clone finds a
     * rollback (R17). Its repair would end every registration of a healthy cluster.
     */
    private void beginRepair(int current, String clusterId, Optional<String> evidence, Optional<Entry> registered) {
        Runnable repair = () -> events.repairNeeded(clusterId, evidence);
        if (hasRegistered || registered.isEmpty()) {
            repair.run();
        } else {
            probeCopy(
                    current,
                    MetadataJson.decodeBroker(
                            registered.get().key().path(), registered.get().value()),
                    repair);
        }
    }

    /** The key is read after the cluster id, so that no rebuild is still writing it. */
    private void prepare(int current, long counted, Runnable next) {
        if (counted == 0) {
            next.run();
            return;
        }
        then(
                current,
                coordination.get(MetadataKeys.divergedLogs(profile.brokerId(), counted), ReadMode.LINEARIZABLE),
                found -> {
                    Set<String> names = Set.copyOf(
                            found.map(Entry::valueText).orElse("").lines().toList());
                    if (!names.isEmpty()) {
                        resumable = null;
                    }
                    then(current, events.prepare(names), done -> next.run());
                });
    }

    private void resolveExisting(int current, Session with, String clusterId, RegistrationKeys found) {
        Entry entry = found.broker().orElseThrow();
        BrokerRegistration other = MetadataJson.decodeBroker(entry.key().path(), entry.value());
        if (entry.isOwnedBy(with) && state == State.RESUMING) {
            // The lease must not cover a role that the broker has lost meanwhile.
            state = State.REFRESHING;
            then(current, events.refreshRoles(), done -> read(current, with));
        } else if (entry.isOwnedBy(with) && found.incarnation().isPresent()) {
            registeredAs(new Registration(
                    clusterId, other, entry.version(), found.incarnation().get().version(), with));
        } else if (other.storageId().equals(profile.storageId())) {
            resolveSameStorage(current, with, entry, other);
        } else {
            resolveOtherStorage(current, other);
        }
    }

    /** Never replaces the registration: the other broker may be alive, and unreachable only from here. */
    private void resolveOtherStorage(int current, BrokerRegistration other) {
        String problem = RegistrationProblems.otherDirectory(profile, other);
        probe(current, other, isServing -> {
            endLapse(problem);
            if (isServing) {
                rejectOrWait(current, problem + "; give each broker its own id, or stop that broker first");
            } else {
                String reason = problem + "; no such broker replies at that address, so this one waits until its"
                        + " session has expired; if it is still running, stop it or give each broker its own id";
                failed(current, new RegistrationBlockedException(reason));
            }
        });
    }

    /** Handles a registration that was made from this directory, or from its original or a copy of it (R7c). */
    private void resolveSameStorage(int current, Session with, Entry entry, BrokerRegistration other) {
        // A conditional delete: if the key has changed, the next read decides again.
        Runnable replace = () -> commit(
                current, Txn.builder().delete(entry.key(), entry.version()).build(), result -> read(current, with));
        if (other.incarnation() > directory.incarnation()) {
            probeCopy(current, other, null);
        } else if (other.incarnation() < firstIncarnation && directory.mayBeCopy()) {
            probeCopy(current, other, replace);
        } else if (other.incarnation() < firstIncarnation
                || (other.host().equals(profile.host()) && other.port() == profile.port())) {
            replace.run();
        } else {
            // Two copies have begun incarnation 8, and the other has registered. It may join ISRs under that number.
            // This copy has missed no number (R7b), so without the loss it would later pass for intact in those ISRs.
            calls.then(
                    directory.recordLoss(),
                    done -> probeCopy(current, other, null),
                    failure -> failed(current, failure));
        }
    }

    /** Rejects this broker if the other is serving. Otherwise runs {@code replace}, or without it waits and retries. */
    private void probeCopy(int current, BrokerRegistration other, @Nullable Runnable replace) {
        probe(current, other, isServing -> {
            if (isServing && !hasRegistered) {
                reject(RegistrationProblems.copy(profile, other)
                        + "; stop that broker first, or give this one its own id and an empty directory");
            } else if (isServing || replace == null) {
                // Its address may be unreachable only from here.
                failed(
                        current,
                        new RegistrationBlockedException(
                                RegistrationProblems.copy(profile, other) + "; waiting for its session to end"));
            } else {
                replace.run();
            }
        });
    }

    /** Asks whether the other broker is serving. If it does not reply, {@link #tick} fails the attempt. */
    private void probe(int current, BrokerRegistration other, Consumer<Boolean> then) {
        if (current != attempt) {
            return;
        }
        then(current, probe.begin(events.probe(other), nowNs), isServing -> {
            probe.end();
            then.accept(isServing);
        });
    }

    private void resume(int current, Session with, BrokerRegistration broker, RegistrationKeys found) {
        state = State.RESUMING;
        then(current, coordination.get(MetadataKeys.CONTROLLER, ReadMode.LINEARIZABLE), controller -> {
            Txn.Builder txn = found.resumptionOf(broker, with, controller);
            commit(current, txn.build(), result -> read(current, with));
        });
    }

    private void begin(int current, Session with, String clusterId, long incarnation, RegistrationKeys found) {
        firstIncarnation = Math.min(firstIncarnation, incarnation);

        calls.then(
                directory.beginIncarnation(clusterId, incarnation, found.missedCheckpoints()),
                kept -> {
                    if (current == attempt) {
                        register(current, with, clusterId, profile.at(incarnation, kept), found);
                    }
                },
                failure -> {
                    if (failure instanceof StorageException && !hasRegistered) {
                        reject("cannot persist the new incarnation in the data directory: " + failure.getMessage());
                    } else {
                        failed(current, failure);
                    }
                });
    }

    private void register(
            int current, Session with, String clusterId, BrokerRegistration broker, RegistrationKeys found) {
        endLapse("the coordination service is reachable again, starting a new incarnation: incarnation="
                + broker.incarnation());
        if (current != attempt) {
            return;
        }
        directory.controllerEpochSeen(MetadataJson.numberOf(found.controllerEpoch()));
        commit(current, found.registrationOf(broker, with).build(), result -> {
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
        hasRegistered = true;
        hasLapsed = false;
        closedAttempts = 0;
        backoff.reset();
        registration = now;
        events.registered(now);
        // The watch may have reported a deletion before the reply came, as when a repair begins at this moment. That
        // event was ignored, so without this read the broker would have a lease but no registration.
        calls.then(
                coordination.get(MetadataKeys.brokerId(profile.brokerId()), ReadMode.LINEARIZABLE),
                found -> {
                    if (now.equals(registration)) {
                        ownKeySeen(found, Long.MAX_VALUE);
                    }
                },
                events::attemptFailed);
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
                        // Keep the session: if the write committed, the next read finds that it owns the key.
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

    private void reject(String reason) {
        endAttempt();
        state = State.CLOSED;
        events.rejected(reason);
    }

    private void failed(int current, Throwable failure) {
        if (current != attempt || state == State.CLOSED) {
            return;
        }
        boolean isClosed = failure instanceof CoordinationClosedException
                || Arrays.stream(failure.getSuppressed()).anyMatch(CoordinationClosedException.class::isInstance);
        closedAttempts = isClosed ? closedAttempts + 1 : 0;
        if (closedAttempts == CLOSED_ATTEMPTS_MAX) {
            reject("the coordination client was closed, or has failed and logged the cause: " + failure.getMessage());
            return;
        }
        isBlocked = failure instanceof RegistrationBlockedException;
        if (!(failure instanceof SessionExpiredException)) {
            events.attemptFailed(failure);
        }
        startOver("registration failed: " + failure.getMessage());
    }
}
