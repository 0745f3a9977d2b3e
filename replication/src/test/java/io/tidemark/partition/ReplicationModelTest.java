package io.tidemark.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.Sampled;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Bounded exhaustive search of {@link ModelWorld}: appends, fetches, replies, elections, ISR writes, restarts and power
 * failures on three replicas. Under FSYNCED an fsync may happen at any time or never, and all replicas may lose power.
 */
@Tag("c2")
@Tag("slow")
class ReplicationModelTest {
    private static final int STATES_MAX = 2_000_000;
    private static final int FAILOVER_STEPS = 5;

    /** A search from one state. */
    private static final class Search {
        private final ModelWorld.Mistake mistake;
        private final int isr;
        private final int records;
        private final int minIsr;
        private final Durability durability;
        private final ModelWorld.Writers writers;
        private final Set<Long> seen = new HashSet<>();
        private long transitions;

        private Search(ModelWorld.Mistake mistake, int isr, int records, int minIsr, Durability durability) {
            this.mistake = mistake;
            this.writers = ModelWorld.Writers.of(mistake);
            this.isr = isr;
            this.records = records;
            this.minIsr = minIsr;
            this.durability = durability;
        }

        private ModelWorld after(List<String> actions) {
            ModelWorld world = new ModelWorld(mistake, writers, isr, records, minIsr, durability);
            actions.forEach(world::act);
            return world;
        }

        /** Returns the first violation with its trace, or null. */
        private @Nullable String run(int depth) {
            return run(List.of(), depth);
        }

        /** Searches from the state after the given actions. */
        private @Nullable String run(List<String> first, int depth) {
            List<List<String>> frontier = List.of(first);
            seen.add(after(first).fingerprint());
            for (int step = 0; step < depth; step++) {
                List<List<String>> next = new ArrayList<>();
                for (List<String> way : frontier) {
                    for (String action : after(way).actions()) {
                        List<String> longer = new ArrayList<>(way);
                        longer.add(action);
                        transitions++;
                        try {
                            if (seen.add(after(longer).fingerprint())) {
                                next.add(longer);
                            }
                        } catch (ModelWorld.Broken broken) {
                            return broken.getMessage() + " after " + longer;
                        }
                        assertTrue(seen.size() < STATES_MAX, "too many states");
                    }
                }
                frontier = next;
            }
            return null;
        }

        private void print(String what) {
            System.out.println("ReplicationModelTest: " + what + ": states=" + seen.size() + ", transitions="
                    + transitions + ", ISR writes=" + writers.leaders().count() + ", elections="
                    + writers.controller().count());
        }
    }

    // isr: members at first, of which each has the records; less than minIsr: the others are eligible.
    @ParameterizedTest
    @CsvSource({
        "REPLICATED,3,1,2,6",
        "REPLICATED,2,1,2,6",
        "REPLICATED,1,1,2,5",
        "REPLICATED,2,1,1,6",
        "REPLICATED,3,0,3,5",
        "FSYNCED,3,1,2,6",
        "FSYNCED,2,1,1,6",
        "FSYNCED,1,1,2,5"
    })
    @Sampled(every = 3)
    void shouldKeepEveryInvariantInEveryOrderOfEvents(
            Durability durability, int isr, int records, int minIsr, int depth) {
        Search search = new Search(ModelWorld.Mistake.NONE, isr, records, minIsr, durability);

        String broken = search.run(depth);

        search.print(durability + ", isr=" + isr + ", records=" + records + ", minIsr=" + minIsr + ", steps=" + depth);
        assertEquals(null, broken);
        assertTrue(search.seen.size() > 1_000);
    }

    // Broker 1 has committed a record at an offset where the former leader 0 has another. A missed divergence would
    // expose the wrong one as committed.
    @Test
    void shouldKeepEveryInvariantWhenAnOldLeaderComesBack() {
        List<String> failover = List.of(
                "append 0",
                "kill 0",
                "expire 0",
                "elect 0",
                "apply 1",
                "append 1",
                "apply 2",
                "fetch 2",
                "reply 2",
                "fetch 2",
                "start 0");
        Search search = new Search(ModelWorld.Mistake.NONE, 3, 1, 2, Durability.REPLICATED);

        String broken = search.run(failover, FAILOVER_STEPS);

        search.print("after a fail-over, steps=" + FAILOVER_STEPS);
        assertEquals(null, broken);
        assertTrue(search.seen.size() > 100);
    }

    // RP-19. Broker 1 tells broker 2 to truncate to offset 1, but the reply is delayed. In the next epoch, broker 2
    // truncates, copies broker 1's record at offset 1, and joins the ISR. The old reply would remove that record.
    @Test
    void shouldIgnoreAReplyOfAnEarlierEpoch() {
        List<String> delay = Stream.of(
                        "append 0, fetch 2, reply 2, kill 0, expire 0, elect 0, apply 1, apply 2, fetch 2",
                        "lag 1, write 1, told 1, append 1, kill 1, start 1, elect 0, apply 1, apply 2",
                        "fetch 2, reply 2, fetch 2, reply 2, fetch 2, write 1")
                .flatMap(Pattern.compile(", ")::splitAsStream)
                .toList();
        Search correct = new Search(ModelWorld.Mistake.NONE, 3, 1, 1, Durability.REPLICATED);
        Search mistaken = new Search(ModelWorld.Mistake.REPLY_OF_ANY_EPOCH, 3, 1, 1, Durability.REPLICATED);

        assertEquals(null, correct.run(delay, 3));
        String broken = String.valueOf(mistaken.run(delay, 1));
        assertTrue(broken.startsWith("I-02") && broken.endsWith("late 2]"), broken);
    }

    static Set<ModelWorld.Mistake> mistakes() {
        return Boolean.getBoolean("tidemark.long")
                ? EnumSet.complementOf(EnumSet.of(ModelWorld.Mistake.NONE, ModelWorld.Mistake.REPLY_OF_ANY_EPOCH))
                : EnumSet.of(ModelWorld.Mistake.TRUNCATE_TO_HIGH_WATERMARK, ModelWorld.Mistake.ASK_BEFORE_FORCE);
    }

    // Shows that the search can fail.
    @ParameterizedTest
    @MethodSource("mistakes")
    @Sampled
    void shouldFindEachMistake(ModelWorld.Mistake mistake) {
        Durability durability = mistake.name().endsWith("BEFORE_FORCE") ? Durability.FSYNCED : Durability.REPLICATED;
        String broken = null;
        for (int isr = 3; isr >= 1 && broken == null; isr--) {
            broken = new Search(mistake, isr, 1, 2, durability).run(6);
        }

        System.out.println("ReplicationModelTest: " + mistake + " breaks " + broken);
        assertNotNull(broken);
    }

    // Fingerprints depend only on the state's content.
    @Test
    void shouldGiveEqualStatesOneFingerprint() {
        Search search = new Search(ModelWorld.Mistake.NONE, 3, 1, 2, Durability.REPLICATED);

        long first = search.after(List.of("append 0", "kill 1", "kill 2")).fingerprint();
        long other = search.after(List.of("kill 2", "kill 1", "append 0")).fingerprint();
        long less = search.after(List.of("append 0", "kill 1")).fingerprint();

        assertEquals(first, other);
        assertTrue(first != less);
    }
}
