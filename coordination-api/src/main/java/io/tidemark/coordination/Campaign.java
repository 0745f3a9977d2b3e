package io.tidemark.coordination;

import io.tidemark.coordination.internal.support.BackgroundFailures;
import io.tidemark.coordination.spi.SerialExecutor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One candidate's election loop: attempt to lead, wait for the blocking key to be deleted, retry. All fields are
 * confined to {@link #events}, which runs one event at a time on the posting thread. Never blocks.
 */
abstract class Campaign {
    /** Consecutive conflicts that are retried without backoff. Each means that another client made progress. */
    private static final int CONFLICTS_WITHOUT_PAUSE_MAX = 10;

    private final Candidacy candidacy;
    private final SerialExecutor events = new SerialExecutor(Runnable::run);
    private final ElectedFuture elected = new ElectedFuture();
    private boolean trying;
    private boolean cleaningUp;
    private boolean ended;
    private boolean withdrawn;
    /** Whether an attempt got through. The candidate may then have a key, which must not be left to block others. */
    private boolean admitted;

    private int conflicts;
    private @Nullable Key awaitedKey;
    private @Nullable Watch watch;

    /** The result of one attempt. */
    sealed interface Outcome {
        /** The candidate was elected. */
        record Won(HeldLeadership.Grant grant) implements Outcome {}

        /** Another candidate is ahead; its key must be deleted before the next attempt. */
        record Behind(Key key) implements Outcome {}

        /** The state changed concurrently and must be read again. */
        record Again() implements Outcome {}

        /** The withdrawn candidate has no keys left. */
        record Gone() implements Outcome {}
    }

    /** The result of the campaign; cancelling it withdraws the candidate. */
    private final class ElectedFuture extends CompletableFuture<Leadership> {
        @Override
        public boolean cancel(boolean mayInterruptIfRunning) {
            boolean cancelled = super.cancel(mayInterruptIfRunning);
            if (cancelled) {
                post(Campaign.this::withdraw);
            }
            return cancelled;
        }
    }

    Campaign(Candidacy candidacy) {
        this.candidacy = candidacy;
    }

    final Candidacy candidacy() {
        return candidacy;
    }

    final CompletionStage<Leadership> start() {
        post(this::attempt);
        postResult(candidacy.session().terminated(), (state, never) -> sessionEnded());
        return elected;
    }

    /** Makes one attempt to become the leader. */
    abstract CompletionStage<Outcome> contend();

    /** Runs one step of removing the candidate's keys. The outcome is {@link Outcome.Gone} when none is left. */
    abstract CompletionStage<Outcome> cleanUp();

    /** Called once if the leadership won by this campaign ends while its session is still alive. */
    abstract void leadershipOver();

    /** Queues an event. One that throws ends the campaign, which would otherwise wait forever for its next event. */
    private void post(Runnable event) {
        events.execute(() -> {
            try {
                event.run();
            } catch (Throwable thrown) {
                // The result comes first, because the other steps can run out of memory.
                elected.completeExceptionally(thrown);
                BackgroundFailures.run("ending a campaign", this::end);
                BackgroundFailures.report("the election for " + candidacy.key(), thrown);
            }
        });
    }

    /** Posts an event with the result of a stage. A failure to do so fails the campaign, or the stage would hide it. */
    private <T> void postResult(CompletionStage<T> stage, BiConsumer<@Nullable T, @Nullable Throwable> event) {
        stage.whenComplete((result, failure) -> {
            try {
                post(() -> event.accept(result, failure));
            } catch (Throwable thrown) {
                elected.completeExceptionally(thrown);
            }
        });
    }

    private void attempt() {
        if (ended || trying) {
            return;
        }
        trying = true;
        cleaningUp = withdrawn;
        CompletionStage<Outcome> next;
        try {
            next = cleaningUp ? cleanUp() : contend();
        } catch (RuntimeException rejected) {
            next = CompletableFuture.failedFuture(rejected);
        }
        postResult(next, this::attempted);
    }

    private void attempted(@Nullable Outcome outcome, @Nullable Throwable failure) {
        trying = false;
        if (failure == null) {
            admitted = true;
            candidacy.retries().accepted();
        }
        if (ended) {
            if (outcome instanceof Outcome.Won won) {
                lead(won.grant());
            }
        } else if (failure != null) {
            failed(failure);
        } else if (outcome instanceof Outcome.Won won) {
            lead(won.grant());
        } else if (outcome instanceof Outcome.Behind behind) {
            conflicts = 0;
            await(behind.key());
        } else if (outcome instanceof Outcome.Gone) {
            end();
        } else {
            again();
        }
    }

    private void again() {
        conflicts++;
        if (conflicts <= CONFLICTS_WITHOUT_PAUSE_MAX) {
            attempt();
        } else {
            conflicts = 0;
            candidacy.retries().afterPause(() -> post(this::attempt));
        }
    }

    private void failed(Throwable failure) {
        Throwable cause = unwrap(failure);
        admitted |= cause instanceof OutcomeUnknownException;
        boolean transientFailure = cause instanceof ConnectionLostException
                || cause instanceof OutcomeUnknownException
                || (admitted && ElectionRetries.isRejection(cause));
        if (transientFailure && !candidacy.session().state().isFinal()) {
            candidacy.retries().after(cause, () -> post(this::attempt));
        } else {
            end();
            elected.completeExceptionally(cause);
        }
    }

    private void lead(HeldLeadership.Grant grant) {
        end();
        HeldLeadership leadership = new HeldLeadership(candidacy, grant);
        leadership.begin();
        leadership.lost().thenRun(() -> {
            if (!candidacy.session().state().isFinal()) {
                BackgroundFailures.run("cleaning up after a leadership", this::leadershipOver);
            }
        });
        if (withdrawn || !elected.complete(leadership)) {
            leadership.resign();
        }
    }

    private void await(Key key) {
        if (withdrawn && !cleaningUp) {
            attempt();
        } else if (!key.equals(awaitedKey)) {
            closeWatch();
            awaitedKey = key;
            watch = candidacy.coordination().watch(key, new DeletionListener(key));
        }
    }

    private void onDeleted(Key key) {
        if (key.equals(awaitedKey)) {
            closeWatch();
            attempt();
        }
    }

    private void withdraw() {
        withdrawn = true;
        closeWatch();
        attempt();
    }

    private void sessionEnded() {
        if (!ended) {
            end();
            elected.completeExceptionally(new SessionExpiredException(
                    "the candidate's session has ended: session=" + candidacy.session() + ", key=" + candidacy.key()));
        }
    }

    private void end() {
        ended = true;
        closeWatch();
    }

    private void closeWatch() {
        awaitedKey = null;
        Watch open = watch;
        watch = null;
        if (open != null) {
            open.close();
        }
    }

    static Throwable unwrap(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    private final class DeletionListener implements WatchListener {
        private final Key key;

        DeletionListener(Key key) {
            this.key = key;
        }

        @Override
        public void onSnapshot(Listing state) {
            if (state.find(key).isEmpty()) {
                post(() -> onDeleted(key));
            }
        }

        @Override
        public void onChanges(List<Change> changes, long revision) {
            if (changes.stream()
                    .anyMatch(change ->
                            change instanceof Change.Deleted && change.key().equals(key))) {
                post(() -> onDeleted(key));
            }
        }
    }
}
