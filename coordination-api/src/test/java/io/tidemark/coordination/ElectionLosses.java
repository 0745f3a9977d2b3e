package io.tidemark.coordination;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * An election in which the service repeatedly expires the leader's session. A deposed leader may still consider itself
 * valid, so the invariant is that only the latest leader's guarded writes commit. Not thread-safe.
 */
final class ElectionLosses {
    private static final int CANDIDATES = 4;
    private static final Key ELECTION = Key.of("/losses");
    private static final Key TERM = Key.of("/losses_epoch");

    private final ContractCase contract;
    private final LeaderElection.Mode mode;
    private final SplittableRandom random;
    private final List<Candidate> candidates = new ArrayList<>();
    private final List<Leadership> deposed = new ArrayList<>();
    private long lastTerm;
    private int writes;

    /** A client that campaigns again whenever its campaign or leadership ends. */
    private final class Candidate {
        private final Coordination client = contract.openClient();
        private CompletableFuture<Session> session = new CompletableFuture<>();
        private CompletableFuture<Leadership> elected = new CompletableFuture<>();

        Candidate() {
            stand();
        }

        void stand() {
            CompletableFuture<Session> opened =
                    client.openSession(contract.fixture().ttl()).toCompletableFuture();
            session = opened;
            elected = opened.thenCompose(own -> election().campaign(own, ContractCase.bytes("who")));
        }

        private LeaderElection election() {
            return mode == LeaderElection.Mode.BY_NAME
                    ? LeaderElection.byName(client, ELECTION, TERM)
                    : LeaderElection.byQueue(client, ELECTION, TERM);
        }

        Optional<Leadership> leadership() {
            return elected.isDone() && !elected.isCompletedExceptionally()
                    ? Optional.of(Await.value(elected))
                    : Optional.empty();
        }

        boolean leadsAgain() {
            return leadership().filter(held -> held.term() > lastTerm).isPresent();
        }

        void standAgainIfFailed() {
            if (elected.isCompletedExceptionally()) {
                stand();
            }
        }
    }

    ElectionLosses(ContractCase contract, LeaderElection.Mode mode, long seed) {
        this.contract = contract;
        this.mode = mode;
        this.random = new SplittableRandom(seed);
    }

    void play(int losses) {
        for (int i = 0; i < CANDIDATES; i++) {
            candidates.add(new Candidate());
        }
        for (int lost = 0; lost < losses; ) {
            Candidate leader = awaitLeader();
            Leadership held = leader.leadership().orElseThrow();
            if (mayWrite(held)) {
                checkFences(held);
                expireAnother(leader);
                contract.fixture().expire(Await.value(leader.session));
                lost++;
            }
            deposed.add(held);
            leader.stand();
        }
        Leadership last = awaitLeader().leadership().orElseThrow();
        for (Leadership old : deposed) {
            contract.until(() -> "the end of " + old, old.lost().toCompletableFuture()::isDone);
            assertFalse(old.isValid(Duration.ZERO), "valid after it was lost: " + old);
        }
        checkFences(last);
    }

    private Candidate awaitLeader() {
        contract.until(() -> "a leader after term " + lastTerm, () -> {
            candidates.forEach(Candidate::standAgainIfFailed);
            return candidates.stream().anyMatch(Candidate::leadsAgain);
        });
        List<Candidate> leaders =
                candidates.stream().filter(Candidate::leadsAgain).toList();
        // Under load a session may expire on its own, so the highest term identifies the leader.
        Candidate last = leaders.stream()
                .max(Comparator.comparingLong(each -> term(each)))
                .orElseThrow();
        for (Candidate other : leaders) {
            if (other != last) {
                assertTrue(term(other) < term(last), "one term for two leaders: term=" + term(last));
                deposed.add(other.leadership().orElseThrow());
                other.stand();
            }
        }
        lastTerm = term(last);
        return last;
    }

    private static long term(Candidate candidate) {
        return candidate.leadership().orElseThrow().term();
    }

    /** A guarded write succeeds unless a successor has been elected. */
    private boolean mayWrite(Leadership current) {
        TxnResult result = guarded(current);
        if (!result.isCommitted()) {
            assertEquals(new TxnResult.Conflict(0, TxnResult.Kind.VERSION), result);
        }
        return result.isCommitted();
    }

    /** None of those before the last leader may write. */
    private void checkFences(Leadership current) {
        List<Leadership> tried = new ArrayList<>();
        if (!deposed.isEmpty()) {
            tried.add(deposed.get(deposed.size() - 1));
            tried.add(deposed.get(random.nextInt(deposed.size())));
        }
        for (Leadership old : tried) {
            assertTrue(old.term() < current.term(), "one term for two leaders: " + old + ", " + current);
            assertEquals(new TxnResult.Conflict(0, TxnResult.Kind.VERSION), guarded(old), "a deposed leader wrote");
        }
    }

    private TxnResult guarded(Leadership held) {
        Key key = Key.of("/writes/" + ++writes);
        Coordination client = candidates.get(random.nextInt(CANDIDATES)).client;
        Txn txn = held.guard(Txn.builder()).create(key, new byte[0]).build();
        return contract.valueOnceReachable(() -> client.commit(txn));
    }

    /** Expires a waiting candidate before the leader, so that it cannot succeed it. */
    private void expireAnother(Candidate leader) {
        Candidate other = candidates.get(random.nextInt(CANDIDATES));
        boolean waits = other != leader
                && other.session.isDone()
                && !other.session.isCompletedExceptionally()
                && !other.elected.isDone();
        if (waits && random.nextInt(3) == 0) {
            contract.fixture().expire(Await.value(other.session));
        }
    }
}
