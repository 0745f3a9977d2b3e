package io.tidemark.log.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RunnerCopyTest {
    @ParameterizedTest
    @CsvSource({"main, Runner", "main, Workers", "main, package-info", "test, InjectedError"})
    void shouldDifferFromCoordinationsCopyOnlyInThePackage(String tree, String name) throws IOException {
        String file = "src/" + tree + "/java/io/tidemark/%s/thread/" + name + ".java";
        String original = Files.readString(Path.of(file.formatted("log")));

        assertEquals(
                original.replace("package io.tidemark.log.", "package io.tidemark.coordination."),
                Files.readString(Path.of("../coordination-api", file.formatted("coordination"))));
    }
}
