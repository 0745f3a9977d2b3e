package io.tidemark.coordination;

import io.tidemark.coordination.HeldLeadership.Grant;
import io.tidemark.coordination.TxnResult.Committed;
import io.tidemark.coordination.TxnResult.Conflict;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A campaign that creates the leader key and increments the term in one transaction.
 *
 * <p>An attempt with an unknown outcome can be applied for as long as the term key has the version it expected. It is
 * therefore resolved once the term changes. Until then, each new attempt either changes the term or finds the key.
 */
final class NameCampaign extends Campaign {
    /** The term read by the last attempt with an unknown outcome; null if all are resolved. */
    private volatile @Nullable Term unsettled;
    /** The term of the leader being waited for; null if the next attempt must read it. */
    private volatile @Nullable Term awaited;

    NameCampaign(Candidacy candidacy) {
        super(candidacy);
    }

    @Override
    CompletionStage<Outcome> contend() {
        Coordination coordination = candidacy().coordination();
        Key termKey = candidacy().termKey();
        Term next = awaited;
        awaited = null;
        if (next != null && unsettled == null) {
            // The leader key was just deleted, so the term is probably unchanged. The transaction checks that.
            return create(next);
        }
        return coordination
                .get(candidacy().key(), ReadMode.LINEARIZABLE)
                .thenCompose(leader -> coordination
                        .get(termKey, ReadMode.LINEARIZABLE)
                        .thenCompose(entry -> decide(leader, Term.read(termKey, entry))));
    }

    private CompletionStage<Outcome> decide(Optional<Entry> leader, Term term) {
        Term open = unsettled;
        boolean moved = open != null && !term.equals(open);
        if (leader.isEmpty()) {
            // Even if the term changed, our attempt may have been applied and its key deleted since.
            unsettled = moved ? null : open;
            return create(term);
        }
        Entry entry = leader.get();
        if (!entry.isOwnedBy(candidacy().session())) {
            unsettled = moved ? null : open;
            awaited = term;
            return CompletableFuture.completedFuture(
                    new Outcome.Behind(candidacy().key()));
        }
        if (moved && term.wasRaisedAt(entry.version().createRevision())) {
            unsettled = null;
            return CompletableFuture.completedFuture(new Outcome.Won(grant(entry.version(), term)));
        }
        // A key of our own session that an earlier leadership could not remove.
        Version version = entry.version();
        return new KeyRelease(
                        candidacy().coordination(),
                        candidacy().key(),
                        version.createRevision(),
                        term.key(),
                        term.version())
                .run()
                .thenApply(gone -> new Outcome.Again());
    }

    private CompletionStage<Outcome> create(Term term) {
        Candidacy candidacy = candidacy();
        Txn txn = term.raise(Txn.builder().createEphemeral(candidacy.key(), candidacy.info(), candidacy.session()))
                .build();
        return candidacy
                .coordination()
                .commit(txn)
                .whenComplete((result, failure) -> {
                    if (failure != null && unwrap(failure) instanceof OutcomeUnknownException) {
                        unsettled = term;
                    }
                })
                .thenApply(result -> created(result, term));
    }

    private Outcome created(TxnResult result, Term term) {
        if (result instanceof Committed committed) {
            unsettled = null;
            Version termVersion = committed.versions().get(1);
            return new Outcome.Won(
                    grant(committed.versions().get(0), new Term(term.key(), term.number() + 1, termVersion)));
        }
        if (result instanceof Conflict conflict && conflict.kind() == TxnResult.Kind.NOT_A_LEAF) {
            throw new IllegalStateException("a key of the election has keys below it, or a value above it: key="
                    + candidacy().key() + ", termKey=" + candidacy().termKey() + "; use other keys");
        }
        return new Outcome.Again();
    }

    private Grant grant(Version version, Term term) {
        Version termVersion = term.version();
        if (termVersion == null) {
            throw new IllegalStateException(
                    "a leader without a term: key=" + candidacy().key());
        }
        return new Grant(candidacy().key(), version, term.key(), termVersion, term.number());
    }

    /** Keeps campaigning while an attempt is unresolved, since it could otherwise create an orphaned leader key. */
    @Override
    CompletionStage<Outcome> cleanUp() {
        return unsettled == null ? CompletableFuture.completedFuture(new Outcome.Gone()) : contend();
    }

    @Override
    void leadershipOver() {
        // The term has changed, so no earlier attempt of this campaign can still be applied.
    }
}
