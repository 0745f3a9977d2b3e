package io.tidemark.examples;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Keeps the examples usable outside this repository. */
@AnalyzeClasses(packages = "io.tidemark.examples", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
final class ArchitectureTest {
    @ArchTest
    static final ArchRule ONLY_PUBLIC_API = classes()
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    "java..",
                    "org.jspecify..",
                    "org.springframework..",
                    "io.tidemark.examples..",
                    "io.tidemark.spring",
                    "io.tidemark.broker",
                    "io.tidemark.client",
                    "io.tidemark.jdbc",
                    "io.tidemark.log",
                    "io.tidemark.log.io",
                    "io.tidemark.metrics",
                    "io.tidemark.statemachine",
                    "com.fasterxml.jackson..",
                    "io.tidemark.coordination..");

    private ArchitectureTest() {}
}
