package io.tidemark.springkafka;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import io.tidemark.testing.StructureRules;
import io.tidemark.testing.StructureRules.MainClasses;

@AnalyzeClasses(locations = MainClasses.class, importOptions = MainClasses.class)
@ArchTag("slow")
final class ArchitectureTest {
    private ArchitectureTest() {}

    @ArchTest
    static void shouldKeepTheStructureRules(JavaClasses classes) {
        StructureRules.check(classes);
    }
}
