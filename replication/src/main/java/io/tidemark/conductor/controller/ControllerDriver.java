package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.Backoff;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.session.Registration;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerRequest;
import io.tidemark.coordination.LeaderElection;
import io.tidemark.coordination.Leadership;
import io.tidemark.coordination.SessionExpiredException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.Replica;
import java.time.Duration;
import java.util.Collection;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Campaigns for controller while the broker is registered, and runs an {@link ActiveController} for each term it wins.
 * A term ends when the controller key is deleted, a later epoch appears, the lease expires or the registration is lost.
 * A broker that is still registered then campaigns again after a backoff.
 */
public final class ControllerDriver {
    public static final long NO_TERM = -1;

    private static final long RETRY_MIN_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long RETRY_MAX_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long ELECTION_PAUSE_NS = 200_000_000L;

    private final int brokerId;
    private final CoordinationCalls calls;
    private final DelayedTasks electionPauses;
    private final LeaderElection election;
    private final ClusterView view;
    private final ControllerContext context;
    private final ControllerEvents events;
    private final Backoff backoff;
    private @Nullable Registration registration;
    private @Nullable ActiveController active;
    private @Nullable CompletionStage<Leadership> campaign;
    private boolean isCampaignDue;
    private long nextCampaignNs;
    private long nowNs;

    public ControllerDriver(int brokerId, ControllerContext context, ControllerEvents events) {
        this.brokerId = brokerId;
        this.calls = new CoordinationCalls(context.conductor());
        this.electionPauses = new DelayedTasks(context.conductor(), ELECTION_PAUSE_NS);
        RandomGenerator random = context.random();
        this.election = LeaderElection.byName(
                        context.coordination(), MetadataKeys.CONTROLLER, MetadataKeys.CONTROLLER_EPOCH)
                .with(electionPauses, () -> new UUID(random.nextLong(), random.nextLong()));
        this.view = context.view();
        this.context = context;
        this.events = events;
        this.backoff = new Backoff(RETRY_MIN_NS, RETRY_MAX_NS, random);
    }

    public void registered(Registration current, long now) {
        nowNs = now;
        registration = current;
        startCampaign(current);
    }

    /** Ends the campaign or term because the registration is lost. */
    public void lost(String reason) {
        registration = null;
        isCampaignDue = false;
        cancelCampaign();
        endTerm(reason);
    }

    /** Ends the campaign or term in the old store, and campaigns in the new one unless the broker is leaving. */
    public void storeChanged(Registration renewed, long now) {
        boolean isCandidate = registration != null;
        lost("the metadata was moved to another store");
        if (isCandidate) {
            registered(renewed, now);
        }
    }

    /** Stops campaigning. A current term continues. */
    public void stopCampaigning() {
        registration = null;
        isCampaignDue = false;
        cancelCampaign();
    }

    /** Ends the term and schedules another campaign. */
    public void superseded(String reason) {
        ActiveController current = active;
        if (current == null) {
            return;
        }
        endTerm(reason);
        // This broker may still hold the key, which blocks every election.
        calls.then(current.leadership().resign(), done -> {}, events::attemptFailed);
        scheduleCampaign();
    }

    public void brokersChanged(long now) {
        if (active != null) {
            active.brokersChanged(now);
        }
    }

    /**
     * Submits an admin request.
     *
     * @param waitNs how long to wait for brokers to start and to acknowledge new replicas; 0 does not wait
     * @param reply receives the result, or null if the term ends first
     * @return false, without a reply, if this broker is not the active controller or too many requests are pending
     */
    public boolean admin(ControllerRequest request, long waitNs, Consumer<@Nullable AdminResult> reply) {
        return active != null && active.admin(request, waitNs, reply);
    }

    boolean isActive() {
        return active != null && active.isStarted();
    }

    /** Returns the controller epoch, or {@link #NO_TERM} if this broker is not the controller. */
    public long term() {
        ActiveController current = active;
        return current == null ? NO_TERM : current.leadership().term();
    }

    /** Reports a dead process; the witnesses include this broker. Returns false unless it is the active controller. */
    public boolean processDead(Replica process, Collection<Replica> witnesses) {
        return active != null && active.processDead(process, witnesses);
    }

    public int tick(long now) {
        nowNs = now;
        int tried = electionPauses.tick(now);
        ActiveController current = active;
        if (current != null) {
            if (!current.leadership().isValid(Duration.ZERO)) {
                superseded("the controller lease expired");
                return 1;
            }
            return tried + current.tick(now);
        }
        Registration with = registration;
        if (isCampaignDue && with != null && nextCampaignNs - now <= 0) {
            isCampaignDue = false;
            startCampaign(with);
            return tried + 1;
        }
        return tried;
    }

    /** Describes damaged topics in the store, if this broker is the controller. */
    public Stream<String> metadataProblems() {
        return active == null ? Stream.empty() : active.metadataProblems();
    }

    public boolean isBusy() {
        return isCampaignDue || electionPauses.isWaiting() || (active != null && active.isBusy());
    }

    private void startCampaign(Registration with) {
        CompletionStage<Leadership> running =
                election.campaign(with.session(), MetadataJson.encodeController(with.self()));
        campaign = running;
        calls.then(
                running,
                won -> {
                    if (campaign != running) {
                        calls.then(won.resign(), done -> {}, events::attemptFailed);
                        return;
                    }
                    campaign = null;
                    backoff.reset();
                    startTerm(won, with);
                },
                failure -> {
                    if (campaign == running) {
                        campaign = null;
                        if (!(failure instanceof SessionExpiredException)) {
                            events.attemptFailed(failure);
                        }
                        scheduleCampaign();
                    }
                });
    }

    private void scheduleCampaign() {
        isCampaignDue = registration != null;
        nextCampaignNs = nowNs + backoff.nextNs();
    }

    private void cancelCampaign() {
        CompletionStage<Leadership> running = campaign;
        campaign = null;
        if (running != null) {
            running.toCompletableFuture().cancel(true);
        }
    }

    private void startTerm(Leadership won, Registration self) {
        ActiveController taken = new ActiveController(self, won, context, events, this::superseded, nowNs);
        active = taken;
        view.controller(brokerId, won.term());
        calls.then(
                won.lost(),
                done -> {
                    if (active == taken) {
                        endTerm("the controller key was deleted");
                        scheduleCampaign();
                    }
                },
                events::attemptFailed);
        events.elected(won.term());
    }

    private void endTerm(String reason) {
        ActiveController current = active;
        if (current == null) {
            return;
        }
        active = null;
        current.close().forEach(pending -> pending.accept(null));
        long epoch = current.leadership().term();
        view.controller(ClusterImage.NO_CONTROLLER, epoch);
        events.left(epoch, reason);
    }
}
