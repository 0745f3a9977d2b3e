package io.tidemark.log;

import io.tidemark.log.FullSpaceRun.Feature;
import io.tidemark.log.FullSpaceRun.Space;
import io.tidemark.testing.Sampled;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fills each kind of space under each combination of features. Writes must resume, and no kept record may be lost. */
@Tag("slow")
class FullSpaceTest {
    private static final int ROUNDS =
            Integer.getInteger("tidemark.space.rounds", Boolean.getBoolean("tidemark.long") ? 5 : 1);

    static List<Arguments> combinations() {
        final long seed = TestSeed.get();
        final List<Arguments> all = new ArrayList<>();
        for (final Space space : Space.values()) {
            for (int bits = 0; bits < 1 << Feature.values().length; bits++) {
                final Set<Feature> features = EnumSet.noneOf(Feature.class);
                int rest = bits;
                for (final Feature feature : Feature.values()) {
                    if (rest % 2 == 1) {
                        features.add(feature);
                    }
                    rest /= 2;
                }
                if (space != Space.ARCHIVE || features.contains(Feature.ARCHIVE)) {
                    all.add(Arguments.of(space, features, seed));
                }
            }
        }
        return all;
    }

    @ParameterizedTest(name = "{0} {1} seed={2}")
    @MethodSource("combinations")
    @Sampled(every = 5)
    void shouldResumeAndLoseNothing(Space space, Set<Feature> features, long seed) throws IOException {
        for (int round = 0; round < ROUNDS; round++) {
            try (FullSpaceRun run = new FullSpaceRun(
                    space, features, 31 * (seed + round) + features.toString().hashCode())) {
                run.run();
            }
        }
    }
}
