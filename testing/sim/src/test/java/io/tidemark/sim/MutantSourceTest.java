package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
    void shouldApplyAndCompileTheMutants() {
        List<Mutant> all = Mutants.all();
        int step = Boolean.getBoolean("tidemark.long") ? 1 : 8;

        assertAll(IntStream.iterate(0, i -> i < all.size(), i -> i + step)
                .mapToObj(i -> () -> MutantLoader.of(all.get(i))));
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

    @Test
    void shouldListEveryMismatchUntilTheMutantsAreUpdated(@TempDir Path repository) throws IOException {
        write(repository.resolve("replication/src/main/java/io/tidemark/moved/Type.java"), "a + b");

        List<String> found =
                MutantSources.mismatches(List.of(mutant("Type", "a + b"), mutant("moved.Type", "a - b")), repository);

        assertLinesMatch(List.of("the class to change is missing.*", "the code to replace is missing.*"), found);
        assertEquals(List.of(), MutantSources.mismatches(List.of(mutant("moved.Type", "a + b")), repository));
    }

    @Test
    void shouldCopyOnlyTheSourcesThatMutantsEdit(@TempDir Path repository, @TempDir Path jar) throws IOException {
        write(repository.resolve("log-storage/src/main/java/io/tidemark/Edited.java"), "new");
        write(repository.resolve("log-storage/src/main/java/io/tidemark/Other.java"), "new");
        Path edited = write(jar.resolve("io/tidemark/Edited.java"), "old");
        write(jar.resolve("io/tidemark/EditedEarlier.java"), "old");

        MutantSources.copy(List.of(mutant("Edited", "a"), mutant("Edited", "b")), repository, jar);

        try (Stream<Path> files = Files.list(edited.getParent())) {
            assertEquals(List.of(edited), files.toList());
        }
        assertEquals("new", Files.readString(edited));
    }

    private static Path write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }

    private static String apply(String original, String source) {
        return mutant("Type", original).applyTo(source);
    }

    private static Mutant mutant(String type, String original) {
        return new Mutant("test", type, List.of(new Mutant.Change(original, "x")), Set.of(), 1, "", "");
    }
}
