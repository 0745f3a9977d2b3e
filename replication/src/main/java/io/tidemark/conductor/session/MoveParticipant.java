package io.tidemark.conductor.session;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.metadata.MoveRecord;
import io.tidemark.metadata.MoveRecord.Phase;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.move.MoveFailure;
import io.tidemark.metadata.move.MoveSteps;
import io.tidemark.metadata.move.Store;
import io.tidemark.text.LogText;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker's part in a live move: it joins the target, and then switches to it or leaves it. It aborts the move if
 * that cannot succeed or delays a failover. A watch reveals a move; while one is in progress, both stores are polled.
 * Owned by the conductor.
 */
public final class MoveParticipant implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MoveParticipant.class);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long PHASE_MAX_NS = TimeUnit.SECONDS.toNanos(30);

    private final int brokerId;
    private final StoreSwitch stores;
    private final BrokerSession session;
    private final CoordinationCalls calls;
    private final Events events;
    private final Watch watch;
    private final ArrayDeque<Left> left = new ArrayDeque<>();

    /** The move in progress, as last read from {@link #source}. */
    private @Nullable MoveRecord move;

    private @Nullable Store source;
    private @Nullable MoveAttempt attempt;
    private @Nullable String abortReason;
    private boolean hasConnected;
    private boolean isCommitted;
    private boolean isChanged;
    /** Whether the last read of the record has failed, so that a move may be in progress. */
    private boolean isUnread;

    private boolean isAskingSource;
    private boolean isAskingTarget;
    private boolean isClosed;
    private long phaseSinceNs;
    private long pollNs;
    private long nowNs;

    /** Receives the end of a move. */
    public interface Events {
        /** The incarnation continues in the target. Its registration and all other keys have new versions. */
        void switched(Registration renewed);

        /** A freeze was aborted, which gave the controller epoch a new version. */
        void unfrozen();

        void attemptFailed(Throwable cause);
    }

    /** A source that stays open for one TTL: a slower broker would take a removed registration for a failure. */
    private record Left(Store store, Session session, long closeNs) {}

    /** {@code watched} leads to {@code stores}. */
    public MoveParticipant(
            StoreSwitch stores, Coordination watched, BrokerSession session, Executor conductor, Events events) {
        this.brokerId = stores.brokerId();
        this.stores = stores;
        this.session = session;
        this.calls = new CoordinationCalls(conductor);
        this.events = events;
        this.watch = watched.watch(StoreKeys.MOVE, new WatchListener() {
            @Override
            public void onSnapshot(Listing state) {
                if (!state.entries().isEmpty()) {
                    conductor.execute(() -> isChanged = true);
                }
            }

            @Override
            public void onChanges(List<Change> changes, long revision) {
                conductor.execute(() -> isChanged = true);
            }
        });
    }

    public int tick(long now) {
        nowNs = now;
        while (!left.isEmpty() && left.peek().closeNs() - now <= 0) {
            Left old = left.remove();
            release(old.store(), old.session());
        }
        if (move != null && (source != stores.current() || (isCommitted && isRegisteredAgain()))) {
            // A new incarnation has followed the marker, or the cluster has moved back without this broker.
            end();
        }
        boolean isDue = (move != null || isUnread) && pollNs - now <= 0;
        if (isDue) {
            pollNs = now + POLL_NS;
            checkHealth();
            askTarget();
        }
        if ((isDue || isChanged) && !isAskingSource) {
            askSource();
            return 1;
        }
        return 0;
    }

    /** Aborts a move in progress, unless it is still copying. No failover or handover is possible during a freeze. */
    public void abort(String problem) {
        if (move != null && move.phase() != Phase.COPYING && abortReason == null) {
            abortReason = "broker " + brokerId + " " + problem;
            isChanged = true;
        }
    }

    private boolean isRegisteredAgain() {
        return attempt != null
                && session.registration() != null
                && !attempt.self().equals(session.registration());
    }

    private void checkHealth() {
        MoveAttempt joined = attempt;
        if (nowNs - phaseSinceNs > PHASE_MAX_NS) {
            abort("has waited 30 s for the command, which may have stopped");
        } else if (joined != null && !joined.self().equals(session.registration())) {
            abort("has lost its registration");
        } else if (joined != null
                && (joined.session().state() != Session.State.CONNECTED
                        || !joined.session().isValid(joined.session().ttl().dividedBy(2)))) {
            abort("has lost its connection to the target");
        }
    }

    private void askSource() {
        Store asked = stores.current();
        MoveRecord known = move;
        isChanged = false;
        isUnread = false;
        isAskingSource = true;
        calls.then(
                known == null || abortReason == null
                        ? MoveSteps.record(asked)
                        : MoveSteps.abort(asked, known.operation(), abortReason),
                found -> {
                    isAskingSource = false;
                    if (asked == stores.current() && !isClosed) {
                        seen(asked, found.orElse(null));
                    }
                },
                failure -> {
                    isAskingSource = false;
                    isUnread = MoveFailure.origin(failure) instanceof CoordinationException;
                    pollNs = nowNs + POLL_NS;
                    events.attemptFailed(MoveFailure.origin(failure));
                });
    }

    private void seen(Store in, @Nullable MoveRecord found) {
        MoveRecord known = move;
        boolean isSame = known != null && found != null && found.operation().equals(known.operation());
        if (isSame && found != null && found.phase() == Phase.MOVED && attempt != null) {
            isCommitted = true;
            askTarget();
            return;
        }
        if (known != null && (!isSame || found == null || found.phase().isFinal())) {
            ended(known, isSame ? found : null);
        }
        if (found == null || found.phase().isFinal()) {
            return;
        }
        if (move == null || move.phase() != found.phase()) {
            phaseSinceNs = nowNs;
            pollNs = nowNs + POLL_NS;
            LOG.info(
                    "Broker {} sees a move of the metadata: phase={}, target={}",
                    brokerId,
                    found.phase(),
                    LogText.escape(found.target()));
        }
        move = found;
        source = in;
        Registration self = session.registration();
        if (!hasConnected && self != null && found.phase() != Phase.COPYING) {
            connect(found, self);
        }
    }

    private void ended(MoveRecord known, @Nullable MoveRecord last) {
        if (known.phase() != Phase.CHECKING && (last == null || last.phase() == Phase.ABORTED)) {
            LOG.warn(
                    "Broker {} stays on its coordination store, because the move was aborted: {}",
                    brokerId,
                    last == null ? "another move has started" : LogText.escape(last.reason()));
        }
        end();
        if (known.phase() == Phase.FROZEN) {
            events.unfrozen();
        }
    }

    private void connect(MoveRecord found, Registration self) {
        hasConnected = true;
        calls.then(
                MoveAttempt.connect(stores, found, self),
                connected -> {
                    if (!isCurrent(found) || !self.equals(session.registration())) {
                        hasConnected &= !isCurrent(found);
                        release(connected.target(), connected.session());
                    } else if (found.phase() == Phase.CHECKING) {
                        release(connected.target(), connected.session());
                        abortOnFailure(found, connected.reportChecked());
                    } else {
                        attempt = connected;
                        stores.setJoined(true);
                        abortOnFailure(found, connected.register());
                    }
                },
                failure -> cannotJoin(found, failure));
    }

    private boolean isCurrent(MoveRecord other) {
        return move != null && move.operation().equals(other.operation());
    }

    private void abortOnFailure(MoveRecord of, CompletionStage<?> step) {
        calls.then(step, done -> {}, failure -> cannotJoin(of, failure));
    }

    private void cannotJoin(MoveRecord of, Throwable failure) {
        if (isCurrent(of)) {
            abort("cannot use " + of.target() + ": "
                    + MoveFailure.origin(failure).getMessage());
        }
    }

    private void askTarget() {
        MoveAttempt joined = attempt;
        if (joined == null || isAskingTarget) {
            return;
        }
        isAskingTarget = true;
        calls.then(
                isCommitted
                        ? MoveSteps.open(joined.target(), joined.operation()).thenCompose(done -> joined.arrive())
                        : joined.arrive(),
                arrival -> {
                    isAskingTarget = false;
                    if (joined.equals(attempt)) {
                        arrival.ifPresent(opened -> switchTo(joined, opened));
                    }
                },
                failure -> {
                    isAskingTarget = false;
                    events.attemptFailed(MoveFailure.origin(failure));
                });
    }

    private void switchTo(MoveAttempt joined, MoveAttempt.Arrival arrival) {
        if (!stores.bind(joined.source(), arrival.binding())) {
            end();
            return;
        }
        attempt = null;
        end();
        Session old = joined.spanning().current();
        left.add(new Left(joined.source(), old, nowNs + old.ttl().toNanos()));
        LOG.warn(
                "Broker {} has moved to {}; set coordination to that URI before the old store is removed",
                brokerId,
                LogText.escape(joined.target().name()));
        Optional<Registration> renewed =
                arrival.self().filter(self -> joined.self().equals(session.registration()));
        if (renewed.isPresent() && joined.spanning().keepOnly(joined.session())) {
            session.renew(renewed.get());
            events.switched(renewed.get());
        } else {
            calls.then(joined.session().closeAsync(), done -> {}, events::attemptFailed);
            session.lose("the metadata was moved without this broker's registration");
        }
    }

    /** Forgets the move. Only for one that can no longer be committed, or that this broker has followed. */
    private void end() {
        MoveAttempt joined = attempt;
        if (joined != null) {
            var unused = joined.spanning().keepOnly(joined.spanning().current());
            release(joined.target(), joined.session());
        }
        stores.setJoined(false);
        attempt = null;
        move = null;
        abortReason = null;
        hasConnected = false;
        isCommitted = false;
    }

    private void release(Store store, Session inIt) {
        var unused = inIt.closeAsync().whenComplete((done, failure) -> stores.release(store));
    }

    /** The broker's lease must have ended. */
    @Override
    public void close() {
        isClosed = true;
        watch.close();
        end();
        left.forEach(old -> release(old.store(), old.session()));
        left.clear();
    }
}
