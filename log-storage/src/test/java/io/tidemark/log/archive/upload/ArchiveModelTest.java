package io.tidemark.log.archive.upload;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.testing.Sampled;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks the upload protocol with the {@link ArchiveModel}. {@code -Darchive.seed} repeats one seed. */
@Tag("slow")
class ArchiveModelTest {
    private static final long SEEDS = Long.getLong("archive.seeds", Boolean.getBoolean("tidemark.long") ? 1_000 : 15);
    private static final int MUTANT_SEEDS_MAX = 500;

    @Test
    void shouldKeepTheInvariants() {
        final long first = Long.getLong("archive.seed", 0);
        for (long seed = first; seed < first + SEEDS; seed++) {
            try {
                new ArchiveModel(seed, ArchiveModel.Mutant.NONE).run();
            } catch (final IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("seed=" + seed + ": " + e, e);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Sampled(every = 4)
    void shouldDetect(ArchiveModel.Mutant mutant) {
        final AssertionError violation = assertThrows(AssertionError.class, () -> {
            for (long seed = 0; seed < MUTANT_SEEDS_MAX; seed++) {
                new ArchiveModel(seed, mutant).run();
            }
        });
        System.err.println(mutant + ": " + violation.getMessage());
    }
}
