package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Runs the scenarios of the mutants, or those whose names contain the property {@code tidemark.sim.scenario}. */
@Tag("slow")
class ScenariosTest {
    @TestFactory
    Stream<DynamicTest> shouldPassEveryScenario() {
        String filter = System.getProperty("tidemark.sim.scenario", "");
        return Scenarios.names().stream()
                .filter(name -> name.contains(filter))
                .map(name -> dynamicTest(name, () -> Scenarios.run(name)));
    }

    @Test
    void shouldListEveryGroup() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("src/main/java/io/tidemark/sim"))) {
            assertEquals(
                    files.map(file -> file.getFileName().toString())
                            .filter(name -> name.matches(".+Scenarios.java"))
                            .sorted()
                            .toList(),
                    Scenarios.GROUPS.stream()
                            .map(group -> group.getSimpleName() + ".java")
                            .sorted()
                            .toList());
        }
    }
}
