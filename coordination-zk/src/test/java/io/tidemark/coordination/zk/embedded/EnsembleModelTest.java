package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.coordination.zk.embedded.EnsembleModel.Mutant;
import io.tidemark.testing.Sampled;
import io.tidemark.testing.TestSeed;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks the rules of the embedded ensemble with the {@link EnsembleModel}. */
@Tag("slow")
class EnsembleModelTest {
    private static final long SEEDS = Long.getLong("ensemble.seeds", Boolean.getBoolean("tidemark.long") ? 2_000 : 30);
    private static final int MUTANT_SEEDS_MAX = 3_000;

    @Test
    void shouldKeepTheInvariants() {
        long first = TestSeed.get();
        for (long seed = first; seed < first + SEEDS; seed++) {
            run(seed, Mutant.NONE);
        }
    }

    @Test
    void shouldKeepALeaderWhoseFollowersLearnTheEnsemblesIdDuringItsElection() {
        run(489_655_696_445L, Mutant.NONE);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Sampled(every = 4)
    void shouldDetect(Mutant mutant) {
        AtomicLong seed = new AtomicLong(mutant.seed);
        AssertionError violation = assertThrows(AssertionError.class, () -> {
            for (; seed.get() < mutant.seed + MUTANT_SEEDS_MAX; seed.incrementAndGet()) {
                run(seed.get(), mutant);
            }
        });
        System.err.println(
                mutant + ": " + violation.getMessage().lines().findFirst().orElseThrow());
        run(seed.get(), Mutant.NONE);
    }

    private static void run(long seed, Mutant mutant) {
        try {
            new EnsembleModel(seed, mutant).run();
        } catch (AssertionError violation) {
            throw new AssertionError(
                    "seed=" + seed + ": " + violation.getMessage() + "\nreplay with -Dtidemark.seed=" + seed
                            + " -Densemble.seeds=1 -Densemble.trace=true",
                    violation);
        }
    }
}
