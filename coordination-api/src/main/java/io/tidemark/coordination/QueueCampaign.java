package io.tidemark.coordination;

import io.tidemark.coordination.HeldLeadership.Grant;
import io.tidemark.coordination.TxnResult.Committed;
import io.tidemark.coordination.TxnResult.Conflict;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A campaign that creates a unique candidate key and waits for its predecessor's deletion. The first in the queue
 * updates its key and increments the term in one transaction; the shared revision identifies the winner afterwards.
 */
final class QueueCampaign extends Campaign {
    private final Key candidate;
    /** Set before a create is sent. */
    private volatile boolean maybeCreated;
    /** Set when a create had an unknown outcome: it can be applied even after the key is deleted. */
    private volatile boolean maybeCreatedLate;

    QueueCampaign(Candidacy candidacy, String name) {
        super(candidacy);
        this.candidate = candidacy.key().child(name);
    }

    @Override
    CompletionStage<Outcome> contend() {
        return candidacy()
                .coordination()
                .list(candidacy().key(), ReadMode.LINEARIZABLE)
                .thenCompose(this::takePlace);
    }

    private CompletionStage<Outcome> takePlace(Listing listing) {
        Optional<Entry> own = listing.find(candidate);
        if (own.isEmpty()) {
            return create();
        }
        List<Entry> before = listing.entries().stream()
                .filter(entry ->
                        entry.version().createRevision() < own.get().version().createRevision())
                .sorted(Comparator.comparingLong(entry -> entry.version().createRevision()))
                .toList();
        Optional<Entry> stale = before.stream()
                .filter(entry -> entry.isOwnedBy(candidacy().session()))
                .findFirst();
        if (stale.isPresent()) {
            return remove(stale.get());
        }
        if (!before.isEmpty()) {
            Key next = before.get(before.size() - 1).key();
            return CompletableFuture.completedFuture(new Outcome.Behind(next));
        }
        Key termKey = candidacy().termKey();
        return candidacy()
                .coordination()
                .get(termKey, ReadMode.LINEARIZABLE)
                .thenCompose(entry -> lead(own.get(), Term.read(termKey, entry)));
    }

    /**
     * Deletes a stale candidate of this session anywhere ahead in the queue. It blocks the candidates in between too.
     */
    private CompletionStage<Outcome> remove(Entry stale) {
        long created = stale.version().createRevision();
        return new KeyRelease(candidacy().coordination(), stale.key(), created, null, null)
                .run()
                .thenApply(gone -> new Outcome.Again());
    }

    private CompletionStage<Outcome> create() {
        Candidacy candidacy = candidacy();
        Txn txn = Txn.builder()
                .createEphemeral(candidate, candidacy.info(), candidacy.session())
                .build();
        maybeCreated = true;
        return candidacy
                .coordination()
                .commit(txn)
                .whenComplete((result, failure) -> {
                    if (failure != null && unwrap(failure) instanceof OutcomeUnknownException) {
                        maybeCreatedLate = true;
                    }
                })
                .thenApply(this::retry);
    }

    private Outcome retry(TxnResult result) {
        if (result instanceof Conflict conflict && conflict.kind() == TxnResult.Kind.NOT_A_LEAF) {
            throw new IllegalStateException(
                    "a key of the election has descendants, or an ancestor with a value: candidate=" + candidate
                            + ", termKey=" + candidacy().termKey() + "; use other keys");
        }
        return new Outcome.Again();
    }

    private CompletionStage<Outcome> lead(Entry own, Term term) {
        if (term.wasRaisedAt(own.version().modRevision())) {
            // An earlier attempt with an unknown outcome was applied.
            return CompletableFuture.completedFuture(won(own.version(), term.number(), term.version()));
        }
        Txn txn = term.raise(Txn.builder().update(candidate, candidacy().info(), own.version()))
                .build();
        return candidacy().coordination().commit(txn).thenApply(result -> {
            if (result instanceof Committed committed) {
                List<Version> versions = committed.versions();
                return won(versions.get(0), term.number() + 1, versions.get(1));
            }
            return retry(result);
        });
    }

    private Outcome won(Version version, long number, @Nullable Version termVersion) {
        return new Outcome.Won(
                new Grant(candidate, version, candidacy().termKey(), Objects.requireNonNull(termVersion), number));
    }

    @Override
    CompletionStage<Outcome> cleanUp() {
        if (!maybeCreated) {
            return CompletableFuture.completedFuture(new Outcome.Gone());
        }
        return candidacy()
                .coordination()
                .get(candidate, ReadMode.LINEARIZABLE)
                .thenCompose(own -> {
                    if (own.isEmpty()) {
                        return CompletableFuture.completedFuture(null);
                    }
                    long created = own.get().version().createRevision();
                    return new KeyRelease(candidacy().coordination(), candidate, created, null, null).run();
                })
                .thenApply(gone -> {
                    leadershipOver();
                    return new Outcome.Gone();
                });
    }

    @Override
    void leadershipOver() {
        if (maybeCreatedLate) {
            new LateCandidate(candidacy(), candidate).begin();
        }
    }
}
