package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.testing.StructureRules;
import io.tidemark.testing.StructureRules.Exemption;
import io.tidemark.testing.StructureRules.Limit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Measures three sample classes, of which one has a field with too many writers. */
class StructureRulesTest {
    private static final String SHARED = SampleShared.class.getName();
    private static final String FIRST = SampleFirstWriter.class.getName();
    private static final String SECOND = SampleSecondWriter.class.getName();
    private static final JavaClasses SAMPLES = new ClassFileImporter()
            .importClasses(
                    SampleShared.class, SampleShared.Nested.class, SampleFirstWriter.class, SampleSecondWriter.class);

    @Test
    void shouldFindCycleThroughNestedClass() {
        assertEquals(Map.of(FIRST, Set.of(FIRST, SHARED)), Limit.CYCLE.measure(SAMPLES));
    }

    @Test
    void shouldCountOnlyMutableInstanceFieldsOfTheClassItself() {
        assertEquals(
                Set.of("oneWriter", "twoWriters"),
                Limit.MUTABLE_FIELDS.measure(SAMPLES).get(SHARED));
    }

    @Test
    void shouldFindTheOtherWritersOfAField() {
        assertEquals(Set.of(FIRST), Limit.OTHER_WRITERS.measure(SAMPLES).get(SHARED + ".oneWriter"));
        assertEquals(Set.of(FIRST, SECOND), Limit.OTHER_WRITERS.measure(SAMPLES).get(SHARED + ".twoWriters"));
    }

    @Test
    void shouldAcceptOnlyExemptionsThatAreNeededAndSuffice() {
        final Exemption fitting = Limit.OTHER_WRITERS.exempt("log.SampleShared.twoWriters", 2, "a sample");
        final Exemption exceeded = Limit.OTHER_WRITERS.exempt("log.SampleShared.twoWriters", 1, "a sample");
        final Exemption needless = Limit.OTHER_WRITERS.exempt("log.SampleShared.oneWriter", 2, "a sample");
        StructureRules.check(SAMPLES, fitting);
        assertThrows(AssertionError.class, () -> StructureRules.check(SAMPLES));
        assertThrows(AssertionError.class, () -> StructureRules.check(SAMPLES, exceeded));
        assertThrows(AssertionError.class, () -> StructureRules.check(SAMPLES, fitting, needless));
    }

    @Test
    void shouldBeAppliedByOneTestOfEachLibrary() throws IOException {
        final List<String> libraries = Pattern.compile("<module>(?!testing/|examples|jmh|extras/bom|extras/tools)(.*)<")
                .matcher(Files.readString(Path.of("../pom.xml")))
                .results()
                .map(module -> module.group(1))
                .toList();
        assertTrue(libraries.contains("replication"));
        for (final String library : libraries) {
            int checks = 0;
            try (Stream<Path> files = Files.walk(Path.of("..", library, "src/test/java"))) {
                for (final Path test : files.filter(file -> file.toString().endsWith("ArchitectureTest.java"))
                        .toList()) {
                    checks += Files.readString(test).contains("StructureRules.check(") ? 1 : 0;
                }
            }
            assertEquals(1, checks, library);
        }
    }
}

final class SampleShared {
    static int notOfAnInstance;
    final Nested notMutable = new Nested();
    int oneWriter = 1;
    int twoWriters;

    static final class Nested {
        SampleFirstWriter closesTheCycle;

        void write(SampleShared shared) {
            shared.oneWriter = 2;
        }
    }
}

final class SampleFirstWriter {
    void write(SampleShared shared) {
        shared.oneWriter = 3;
        shared.twoWriters = 3;
    }
}

final class SampleSecondWriter {
    void write(SampleShared shared) {
        shared.twoWriters += shared.oneWriter;
    }
}
