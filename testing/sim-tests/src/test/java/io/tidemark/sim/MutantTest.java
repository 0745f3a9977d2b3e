package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the simulator detects the deliberate bugs in {@code mutants.txt}: every eighth one, starting at a
 * position that the commit selects, or all with {@code -Dtidemark.long=true}.
 */
@Tag("slow")
class MutantTest {
    private static final int STRIDE = Boolean.getBoolean("tidemark.long") ? 1 : 8;

    @Test
    void shouldKillTheSelectedMutants() {
        String commit = System.getProperty("tidemark.commit", "unknown");
        List<Mutant> all = Mutants.all();
        List<String> selected = IntStream.iterate(
                        Math.floorMod(commit.hashCode(), STRIDE), i -> i < all.size(), i -> i + STRIDE)
                .mapToObj(i -> all.get(i).name())
                .toList();
        assertFalse(selected.isEmpty());

        List<String> survivors = selected.parallelStream()
                .filter(name -> Simulate.run("--mutant", name) != 0)
                .toList();

        assertEquals(List.of(), survivors, "replay with ./tidemark simulate --mutant NAME: commit=" + commit);
    }
}
