package io.tidemark.tools.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.soak.Fault.Kind;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules of the seeded plan. */
class FaultPlanTest {
    private static final Set<Kind> ALL = EnumSet.allOf(Kind.class);

    private static List<List<Fault>> rounds(long seed) {
        return Stream.generate(new FaultPlan(seed, ALL)::nextRound).limit(100).toList();
    }

    @Test
    void shouldDependOnlyOnTheSeed() {
        assertEquals(rounds(7), rounds(7));
        assertNotEquals(rounds(7), rounds(8));
    }

    @Test
    void shouldCoverEveryKindAndThenKeepBrokerOneRunning() {
        assertEquals(
                ALL,
                rounds(7).stream()
                        .limit(ALL.size())
                        .map(round -> round.get(0).kind())
                        .collect(Collectors.toSet()));
        Set<Kind> restarts = Set.of(Kind.KILL, Kind.ROLLING_RESTART);
        assertTrue(rounds(7).stream()
                .skip(ALL.size())
                .flatMap(List::stream)
                .noneMatch(fault ->
                        (restarts.contains(fault.kind()) || fault.kind().losesData()) && fault.target() == 1));
    }

    @Test
    void shouldOverlapFaultsWithinTheDurabilityGuarantee() {
        for (int seed = 0; seed < 20; seed++) {
            for (List<Fault> round : rounds(seed)) {
                String where = "seed=" + seed + ", round=" + round;
                Fault first = round.get(0);
                Fault second = round.get(1);
                assertTrue(second.delay().compareTo(first.duration()) < 0, where);
                assertFalse(second.kind().losesData(), where);
                assertNotEquals(first.target(), first.peer(), where);
                if (first.kind().scope == second.kind().scope && first.kind() != Kind.ROLLING_RESTART) {
                    assertNotEquals(Fault.Scope.MEMBER, first.kind().scope, where);
                    assertNotEquals(first.target(), second.target(), where);
                }
            }
        }
    }
}
