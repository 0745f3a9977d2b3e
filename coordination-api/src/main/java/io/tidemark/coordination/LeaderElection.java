package io.tidemark.coordination;

import io.tidemark.coordination.internal.support.SystemSeam;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Elects one leader among sessions, on any {@link Coordination}. The winning transaction increments a persistent term,
 * which fences all earlier leaders: see {@link Leadership#guard}.
 *
 * <p>With {@link Mode#BY_NAME}, the first candidate to create a shared ephemeral key leads. With {@link Mode#QUEUE},
 * each candidate creates its own ephemeral key and watches only its predecessor, and the oldest leads. Unknown outcomes
 * are resolved from the version of the term key, which only increases.
 *
 * <p>Thread-safe; owns no thread. Returned stages complete on the callback executor or the calling thread. Waiting for
 * one in a callback requires an executor with more than one thread.
 */
public final class LeaderElection {
    /** The election algorithm. */
    public enum Mode {
        /** One key; the first creator leads. */
        BY_NAME,
        /** One key per candidate; the oldest leads. */
        QUEUE
    }

    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);
    private static final String CANDIDATES = "candidates";

    private final Coordination coordination;
    private final Mode mode;
    private final Key key;
    private final Key termKey;
    private final Executor retryExecutor;
    private final Supplier<UUID> candidateIds;

    private LeaderElection(
            Coordination coordination,
            Mode mode,
            Key key,
            Key termKey,
            Executor retryExecutor,
            Supplier<UUID> candidateIds) {
        this.coordination = Objects.requireNonNull(coordination, "coordination");
        this.mode = mode;
        this.key = key;
        this.termKey = termKey;
        this.retryExecutor = retryExecutor;
        this.candidateIds = candidateIds;
        if (key.equals(termKey) || key.isAncestorOf(termKey) || termKey.isAncestorOf(key)) {
            throw new IllegalArgumentException(
                    "the term key and the election key must not overlap: key=" + key + ", termKey=" + termKey);
        }
    }

    /**
     * Returns an election in which the first candidate to create a key leads.
     *
     * @param coordination the client; must outlive the election, which does not close it
     * @param leaderKey stores the current leader's info
     * @param termKey stores the latest term as decimal text; created by the first leader
     */
    public static LeaderElection byName(Coordination coordination, Key leaderKey, Key termKey) {
        Executor pause = SystemSeam.delayedExecutor(RETRY_PAUSE);
        return new LeaderElection(coordination, Mode.BY_NAME, leaderKey, termKey, pause, SystemSeam.randomIds());
    }

    /**
     * Returns an election in which candidates lead in order of arrival.
     *
     * @param coordination the client; must outlive the election, which does not close it
     * @param dir the directory whose child {@code candidates} contains the candidates' keys
     * @param termKey stores the latest term as decimal text; created by the first leader
     */
    public static LeaderElection byQueue(Coordination coordination, Key dir, Key termKey) {
        Executor pause = SystemSeam.delayedExecutor(RETRY_PAUSE);
        Key candidates = dir.child(CANDIDATES);
        return new LeaderElection(coordination, Mode.QUEUE, candidates, termKey, pause, SystemSeam.randomIds());
    }

    /**
     * Returns a copy with the given retry executor and id source, for simulation.
     *
     * @param executor runs each retry after a backoff; the default waits 200 ms
     * @param ids supplies a unique id for each candidate of a queue
     */
    public LeaderElection with(Executor executor, Supplier<UUID> ids) {
        Objects.requireNonNull(executor, "executor");
        Objects.requireNonNull(ids, "ids");
        return new LeaderElection(coordination, mode, key, termKey, executor, ids);
    }

    /** Returns the election algorithm. */
    public Mode mode() {
        return mode;
    }

    /**
     * Campaigns until the candidate wins, its session ends or the campaign is cancelled. Retries after a connection
     * loss. A rejection fails the campaign only at its first attempt; later ones are logged and retried with backoff. A
     * session may have one campaign or leadership at a time.
     *
     * @param session the candidate's session; the campaign and the leadership end with it
     * @param info the value to publish in the leader's key; copied
     * @return the leadership. Fails with {@link SessionExpiredException}, {@link AccessDeniedException} or {@link
     *     CoordinationClosedException}, or with {@link IllegalStateException} if the keys contain unrelated data.
     *     Cancelling it ({@code toCompletableFuture().cancel(true)}) withdraws the candidate
     */
    public CompletionStage<Leadership> campaign(Session session, byte[] info) {
        Objects.requireNonNull(session, "session");
        Objects.requireNonNull(info, "info");
        Candidacy candidacy = new Candidacy(coordination, session, info, key, termKey, retryExecutor);
        Campaign campaign = mode == Mode.BY_NAME
                ? new NameCampaign(candidacy)
                : new QueueCampaign(candidacy, candidateIds.get().toString());
        return campaign.start();
    }
}
