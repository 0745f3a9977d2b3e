package io.tidemark.coordination;

import io.tidemark.coordination.internal.support.BackgroundFailures;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the key of a withdrawn candidate if it appears later. A create with an unknown outcome can be applied after
 * the withdrawal, and would block the queue until the session ends. Stops with the session.
 */
final class LateCandidate implements WatchListener {
    private final Candidacy candidacy;
    private final Key candidate;
    private final AtomicReference<@Nullable Watch> watch = new AtomicReference<>();

    LateCandidate(Candidacy candidacy, Key candidate) {
        this.candidacy = candidacy;
        this.candidate = candidate;
    }

    void begin() {
        watch.set(candidacy.coordination().watch(candidate, this));
        candidacy.session().terminated().thenAccept(state -> {
            Watch open = watch.getAndSet(null);
            if (open != null) {
                BackgroundFailures.run("closing the watch of a candidate", open::close);
            }
        });
    }

    @Override
    public void onSnapshot(Listing state) {
        state.find(candidate).ifPresent(this::remove);
    }

    @Override
    public void onChanges(List<Change> changes, long revision) {
        for (Change change : changes) {
            if (change instanceof Change.Put put) {
                remove(put.entry());
            }
        }
    }

    private void remove(Entry entry) {
        long created = entry.version().createRevision();
        new KeyRelease(candidacy.coordination(), candidate, created, null, null)
                .run()
                .whenComplete((gone, failure) -> {
                    if (failure != null && !candidacy.session().state().isFinal()) {
                        BackgroundFailures.run(
                                "removing the candidate " + candidate,
                                () -> candidacy.retries().after(failure, () -> remove(entry)));
                    }
                });
    }
}
