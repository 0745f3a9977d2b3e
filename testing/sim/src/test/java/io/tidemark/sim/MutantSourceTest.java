package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that {@code mutants.txt} matches the sources, without running a simulation. */
class MutantSourceTest {
    @Test
    void shouldMatchEveryMutantToItsSource() {
        assertAll(Mutants.all().stream().map(mutant -> () -> {
            String source = MutantLoader.sourceOf(mutant.path());
            assertNotEquals(source, mutant.applyTo(source), mutant.name());
        }));
    }

    @Test
    @Tag("slow")
    void shouldApplyAndCompileEveryMutant() {
        assertAll(Mutants.all().stream().map(mutant -> () -> MutantLoader.of(mutant)));
    }

    @Test
    void shouldNameScenariosThatExist() {
        assertEquals(
                List.of(),
                Mutants.all().stream()
                        .map(Mutant::scenario)
                        .filter(name -> !name.isEmpty() && !Scenarios.names().contains(name))
                        .toList());
    }

    @Test
    void shouldIgnoreWhitespaceAndComments() {
        assertEquals("f(x\n); // a + b", apply("a + b", "f(a /* it's */\n  +b); // a + b"));
        assertEquals("f(\"// a\", '\"', x\n)", apply("a", "f(\"// a\", '\"', a)"));
    }

    @Test
    void shouldRejectMissingOrAmbiguousCode() {
        assertThrows(IllegalStateException.class, () -> apply("a + b", "aa + b"));
        assertThrows(IllegalStateException.class, () -> apply("a + b", "f(a + b, a+b)"));
    }

    private static String apply(String original, String source) {
        return new Mutant("test", "Type", List.of(new Mutant.Change(original, "x")), Set.of(), 1, "", "")
                .applyTo(source);
    }
}
