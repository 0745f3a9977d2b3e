package io.tidemark.statemachine.core;

import static io.tidemark.statemachine.core.Agreement.Verdict.AGREES;
import static io.tidemark.statemachine.core.Agreement.Verdict.CONTRADICTED;
import static io.tidemark.statemachine.core.Agreement.Verdict.OUTVOTED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import io.tidemark.statemachine.core.Agreement.Verdict;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Hosts whose result is the name of their code, on a log in memory. */
class AgreementTest {
    private static final long SEED = Long.getLong("tidemark.seed", 1);
    private static final long STEP_NS = 50_000_000;
    private static final UUID TOPIC = new UUID(1, 2);

    private final List<byte[]> log = new ArrayList<>();
    private final List<Host> running = new ArrayList<>();
    private long nowNs;
    private long lastId;
    private boolean isStrict;
    private boolean isUnanswered;

    private final class Host implements StateMachine<byte[], byte[]>, Replica.Events {
        final long id = ++lastId;
        final Replica replica = new Replica(this, id, Limits.STANDARD, this);
        final Agreement agreement = replica.agreement();
        final String code;
        boolean wasMarked;

        Host(String code) {
            this.code = code;
            if (isStrict) {
                agreement.enforce();
            }
        }

        void read() {
            while (replica.nextOffset() < log.size()) {
                replica.apply(replica.nextOffset(), 1, log.get((int) replica.nextOffset()));
            }
        }

        void step() {
            read();
            final byte[] vote = agreement.poll(nowNs, isUnanswered);
            wasMarked |= agreement.verdict() != AGREES;
            if (vote != null) {
                log.add(vote);
            }
        }

        void submit() {
            log.add(Records.command(id, log.size(), 0, 0, Records.NO_TERM, new byte[0]));
            step();
        }

        void close() {
            read();
            log.add(agreement.leave());
            running.remove(this);
        }

        @Override
        public byte[] apply(long offset, long timeMs, byte[] command) {
            return code.getBytes(UTF_8);
        }

        @Override
        public Snapshot snapshot() {
            return Snapshot.empty();
        }

        @Override
        public void restore(InputStream in) {}

        @Override
        public void onOutcome(long sequence, Outcome outcome) {}

        @Override
        public void onLease(Lease lease) {}

        @Override
        public void onSnapshotRequest(long request, Supplier<SnapshotTask> capture) {}

        @Override
        public void onSkipped(long offset) {}
    }

    private Host start(String code) {
        return start(new Host(code));
    }

    private Host start(Host host) {
        running.add(host);
        run(1);
        return host;
    }

    private void run(int seconds) {
        for (int i = 0; i < 20 * seconds; i++) {
            nowNs += STEP_NS;
            running.forEach(Host::step);
        }
    }

    private void completeSnapshot() {
        final long offset = log.size();
        log.add(Records.snapshotRequest(0, ++lastId));
        run(1);
        log.add(Records.of(Records.Type.SNAPSHOT_DONE, offset, 0, 1));
    }

    private void assertVerdicts(Verdict... expected) {
        run(10);
        assertEquals(
                List.of(expected),
                running.stream().map(host -> host.agreement.verdict()).toList());
    }

    @Test
    void shouldMarkOnlyTheOddHostOfThreeWhereverItStartsAndHoweverItEnds() {
        for (int variant = 0; variant < 12; variant++) {
            log.clear();
            running.clear();
            isStrict = variant >= 6;
            for (int i = 0; i < 3; i++) {
                start(i == variant % 3 ? "bad" : "good");
            }
            final Host bad = running.get(variant % 3);
            bad.submit();
            run(3);
            assertEquals(OUTVOTED, bad.agreement.verdict());
            assertNotEquals(0, bad.agreement.betterHost());
            if (variant % 2 == 0) {
                bad.close();
            }
            running.remove(bad);
            start("good");
            assertVerdicts(AGREES, AGREES, AGREES);
            assertFalse(running.stream().anyMatch(host -> host.wasMarked), "variant " + variant);
        }
    }

    @Test
    void shouldOverruleAHostThatCrashesBeforeItSeesAnotherVote() {
        final Host bad = start("bad");
        start("good");
        start("good");
        bad.submit();
        running.remove(bad);
        start("good");
        assertVerdicts(AGREES, AGREES, AGREES);
    }

    @Test
    void shouldPreferTheOlderOfTwoHostsAlsoAfterEitherRestarts() {
        final Host good = start("good");
        Host bad = start("bad");
        bad.submit();
        assertVerdicts(AGREES, OUTVOTED);
        running.remove(bad);
        bad = start("bad");
        assertVerdicts(AGREES, OUTVOTED);
        assertFalse(good.wasMarked);
        good.close();
        start("good");
        assertVerdicts(OUTVOTED, AGREES);
        bad.close();
        start("good");
        assertVerdicts(AGREES, AGREES);
    }

    @Test
    void shouldClearTheYoungerOfTwoHostsWhenTheOlderIsRolledBack() {
        final Host bad = start("bad");
        start("good");
        bad.submit();
        assertVerdicts(AGREES, OUTVOTED);
        bad.close();
        start("good");
        assertVerdicts(AGREES, AGREES);
    }

    @Test
    void shouldReportChangedResultsOfASingleHostUntilItsRollbackOrASnapshot() {
        start("old").submit();
        running.get(0).close();
        start("new").submit();
        assertVerdicts(CONTRADICTED);
        assertEquals(0, running.get(0).agreement.betterHost());
        running.get(0).close();
        start("old");
        assertVerdicts(AGREES);
        running.get(0).close();
        start("new");
        assertVerdicts(CONTRADICTED);
        completeSnapshot();
        assertVerdicts(AGREES);
    }

    @Test
    void shouldKeepAWriterThroughARollingUpgrade() {
        for (int i = 0; i < 3; i++) {
            start("old").submit();
        }
        upgradeOldest();
        assertVerdicts(AGREES, AGREES, OUTVOTED);
        upgradeOldest();
        assertVerdicts(OUTVOTED, CONTRADICTED, CONTRADICTED);
        upgradeOldest();
        assertVerdicts(CONTRADICTED, CONTRADICTED, CONTRADICTED);
        running.forEach(host -> assertEquals(0, host.agreement.betterHost()));
        completeSnapshot();
        assertVerdicts(AGREES, AGREES, AGREES);
    }

    private void upgradeOldest() {
        running.get(0).close();
        start("new").submit();
    }

    @Test
    void shouldKeepTheLastOldHostHealthyWhenStrict() {
        isStrict = true;
        for (int i = 0; i < 3; i++) {
            start("old").submit();
        }
        upgradeOldest();
        upgradeOldest();
        assertVerdicts(AGREES, OUTVOTED, OUTVOTED);
        upgradeOldest();
        completeSnapshot();
        assertVerdicts(CONTRADICTED, CONTRADICTED, CONTRADICTED);
    }

    @Test
    void shouldLeaveAWriterWhateverTheCodeAndTheOrderOfEvents() {
        System.out.println("AgreementTest: -Dtidemark.seed=" + SEED);
        final Random random = new Random(SEED);
        for (int round = 0; round < 30; round++) {
            log.clear();
            running.clear();
            for (int event = 0; event < 40; event++) {
                final int choice = random.nextInt(10);
                if (running.isEmpty() || (choice < 3 && running.size() < 5)) {
                    running.add(new Host("code" + random.nextInt(1 + round % 5)));
                } else if (choice == 3 && running.size() > 1) {
                    running.remove(random.nextInt(running.size()));
                } else if (choice == 4 && running.size() > 1) {
                    running.get(random.nextInt(running.size())).close();
                } else if (choice == 5) {
                    completeSnapshot();
                } else {
                    running.get(random.nextInt(running.size())).submit();
                }
                run(random.nextInt(2));
            }
            run(10);
            assertTrue(running.stream().anyMatch(host -> host.agreement.betterHost() == 0), "round " + round);
        }
    }

    @Test
    void shouldLeaveOneWriterOfANonDeterministicMachine() {
        start("a");
        start("b");
        start("c").submit();
        assertVerdicts(AGREES, OUTVOTED, OUTVOTED);
    }

    @Test
    void shouldWriteAsALastResortButNotBecauseOfAnOutage() {
        start("good");
        final Host bad = start("bad");
        bad.submit();
        isUnanswered = true;
        run(10);
        for (int second = 0; second < 600; second++) {
            nowNs += 20 * STEP_NS;
            bad.agreement.poll(nowNs, true);
        }
        assertNotEquals(0, bad.agreement.betterHost());
        run(20);
        assertEquals(0, bad.agreement.betterHost());
        completeSnapshot();
        run(1);
        assertNotEquals(0, bad.agreement.betterHost());
    }

    @Test
    void shouldWaitForVotesBeforeASnapshotButNotForACrashedHost() {
        final Host first = start("good");
        final Host second = start("good");
        first.submit();
        first.agreement.beginComparison(nowNs);
        assertFalse(first.agreement.isCompared(nowNs));
        log.add(Records.snapshotRequest(first.id, 1));
        second.step();
        first.step();
        assertTrue(first.agreement.isCompared(nowNs));

        running.remove(second);
        first.submit();
        first.agreement.beginComparison(nowNs);
        assertFalse(first.agreement.isCompared(nowNs));
        run(2);
        assertTrue(first.agreement.isCompared(nowNs));
        first.submit();
        first.agreement.beginComparison(nowNs);
        assertTrue(first.agreement.isCompared(nowNs));
    }

    @Test
    void shouldAppendNothingWhileIdleOnceADisputeHasEnded() {
        start("good");
        start("good");
        start("bad").submit();
        run(3);
        running.remove(2);
        run(15);
        final int size = log.size();
        run(10);
        assertEquals(size, log.size());
    }

    @Test
    void shouldClearARolledBackHostThatContinuesFromItsCheckpoint() throws IOException {
        start("good");
        start("good");
        final Host bad = start("bad");
        bad.submit();
        run(3);
        final byte[] token = Checkpoint.of(bad.replica, TOPIC);
        bad.close();
        final Host rolledBack = new Host("good");
        Checkpoint.resume(rolledBack.replica, token, TOPIC, log.size());
        start(rolledBack).submit();
        assertVerdicts(AGREES, AGREES, CONTRADICTED);
        assertTrue(rolledBack.agreement.needsInterval());
        assertNotEquals(0, rolledBack.agreement.betterHost());
        completeSnapshot();
        rolledBack.submit();
        assertVerdicts(AGREES, AGREES, AGREES);
    }

    @Test
    void shouldAcceptAnotherOrderOfBytesButNotOfResults() {
        assertFalse(differs(List.of("[a,b]", "x"), List.of("[b,a]", "x")));
        assertTrue(differs(List.of("a", "b"), List.of("b", "a")));
        assertTrue(differs(List.of(""), List.of("\0")));
    }

    private static boolean differs(List<String> other, List<String> own) {
        final Results first = new Results();
        final Results second = new Results();
        for (int i = 0; i < own.size(); i++) {
            first.add(i, other.get(i).getBytes(UTF_8), true);
            second.add(i, own.get(i).getBytes(UTF_8), false);
        }
        return second.compare(own.size(), 0, own.size(), (int) first.after(0).digest) == Results.Match.DIFFERENT;
    }
}
