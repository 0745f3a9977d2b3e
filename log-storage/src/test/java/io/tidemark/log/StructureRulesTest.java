package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.watchdog.StructureRules;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each rule finds a violation in three sample classes, and accepts them at the limit. */
class StructureRulesTest {
    private static final String SHARED = SampleShared.class.getName();
    private static final String FIRST = SampleFirstWriter.class.getName();
    private static final String SECOND = SampleSecondWriter.class.getName();
    private static final JavaClasses SAMPLES = new ClassFileImporter()
            .importClasses(
                    SampleShared.class, SampleShared.Nested.class, SampleFirstWriter.class, SampleSecondWriter.class);

    @Test
    void shouldFindCycleThroughNestedClass() {
        assertEquals(
                List.of("a cycle has 2 classes: " + List.of(FIRST, SHARED)), StructureRules.cyclesAbove(SAMPLES, 1));
        assertEquals(List.of(), StructureRules.cyclesAbove(SAMPLES, 2));
    }

    @Test
    void shouldCountOnlyMutableInstanceFieldsOfTheClassItself() {
        assertEquals(
                List.of(SHARED + " has 2 mutable fields: [oneWriter, twoWriters]"),
                StructureRules.mutableFieldsAbove(SAMPLES, 1));
        assertEquals(List.of(), StructureRules.mutableFieldsAbove(SAMPLES, 2));
    }

    @Test
    void shouldFindFieldWithTwoOtherWriters() {
        assertEquals(
                List.of(SHARED + ".twoWriters is assigned by " + List.of(FIRST, SECOND)),
                StructureRules.fieldsAssignedBySeveralOthers(SAMPLES));
    }

    @Test
    void shouldCountTopLevelClassesOfPackage() {
        assertEquals(List.of("io.tidemark.log has 3 classes"), StructureRules.packagesAbove(SAMPLES, 2));
        assertEquals(List.of(), StructureRules.packagesAbove(SAMPLES, 3));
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
