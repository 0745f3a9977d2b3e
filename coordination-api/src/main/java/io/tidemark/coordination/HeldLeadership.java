package io.tidemark.coordination;

import io.tidemark.coordination.internal.support.BackgroundFailures;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * An acquired leadership. Watch events are only hints: a linearizable read decides whether the key was lost.
 * Thread-safe.
 */
final class HeldLeadership implements Leadership, WatchListener {
    private final Coordination coordination;
    private final Session session;
    private final ElectionRetries retries;
    private final Grant grant;
    private final AtomicBoolean over = new AtomicBoolean();
    private final AtomicBoolean resigning = new AtomicBoolean();
    private final CompletableFuture<@Nullable Void> lost = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> resigned = new CompletableFuture<>();
    private final AtomicReference<@Nullable Watch> watch = new AtomicReference<>();

    /** The keys written by the winning transaction. {@code termVersion} is current until another leader is elected. */
    record Grant(Key key, Version version, Key termKey, Version termVersion, long term) {}

    HeldLeadership(Candidacy candidacy, Grant grant) {
        this.coordination = candidacy.coordination();
        this.session = candidacy.session();
        this.retries = candidacy.retries();
        this.grant = grant;
    }

    void begin() {
        watch.set(coordination.watch(grant.key(), this));
        session.terminated().thenAccept(state -> end());
        if (over.get()) {
            closeWatch();
        }
    }

    @Override
    public long term() {
        return grant.term();
    }

    @Override
    public Txn.Builder guard(Txn.Builder builder) {
        return builder.check(grant.termKey(), grant.termVersion());
    }

    @Override
    public boolean isValid(Duration margin) {
        return !over.get() && session.isValid(margin);
    }

    @Override
    public CompletionStage<@Nullable Void> lost() {
        return lost;
    }

    @Override
    public CompletionStage<@Nullable Void> resign() {
        if (resigning.compareAndSet(false, true)) {
            end();
            release(false);
        }
        return resigned;
    }

    /** After a rejection, repeats the deletion in the background, because the key blocks all other candidates. */
    private void release(boolean wasRejected) {
        long created = grant.version().createRevision();
        new KeyRelease(coordination, grant.key(), created, grant.termKey(), grant.termVersion())
                .run()
                .whenComplete((gone, failure) -> {
                    if (failure == null) {
                        resigned.complete(null);
                        return;
                    }
                    resigned.completeExceptionally(failure);
                    boolean mayPass = ElectionRetries.isRejection(failure)
                            || (wasRejected && Campaign.unwrap(failure) instanceof ConnectionLostException);
                    if (mayPass && !session.state().isFinal()) {
                        BackgroundFailures.run(
                                "resigning a leadership", () -> retries.after(failure, () -> release(true)));
                    }
                });
    }

    private void end() {
        if (over.compareAndSet(false, true)) {
            BackgroundFailures.run("closing the watch of a leader", this::closeWatch);
            lost.complete(null);
        }
    }

    private void closeWatch() {
        Watch open = watch.getAndSet(null);
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void onSnapshot(Listing state) {
        if (state.find(grant.key()).filter(this::isUntouched).isEmpty()) {
            verify();
        }
    }

    @Override
    public void onChanges(List<Change> changes, long revision) {
        verify();
    }

    private void verify() {
        if (over.get()) {
            return;
        }
        runOrResign(() -> coordination
                .get(grant.key(), ReadMode.LINEARIZABLE)
                .whenComplete((entry, failure) -> runOrResign(() -> {
                    if (failure == null) {
                        retries.accepted();
                        checkKey(Objects.requireNonNull(entry));
                    } else if (!session.state().isFinal()) {
                        retries.after(failure, this::verify);
                    }
                })));
    }

    /** A leader that can no longer check its key must stop leading. */
    private void runOrResign(Runnable step) {
        if (!BackgroundFailures.run("checking the leader key " + grant.key(), step)) {
            BackgroundFailures.run("resigning a leadership", this::resign);
        }
    }

    private void checkKey(Optional<Entry> entry) {
        if (entry.filter(this::isUntouched).isPresent()) {
            return;
        }
        // The key was deleted or modified externally. Stop leading before other candidates can win.
        if (entry.isPresent() && entry.get().isOwnedBy(session)) {
            resign();
        } else {
            end();
        }
    }

    private boolean isUntouched(Entry entry) {
        return entry.version().equals(grant.version()) && entry.isOwnedBy(session);
    }

    @Override
    public String toString() {
        return "Leadership[key=" + grant.key() + ", term=" + grant.term() + ", over=" + over + "]";
    }
}
