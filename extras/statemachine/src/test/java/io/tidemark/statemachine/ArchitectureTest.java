package io.tidemark.statemachine;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.testing.StructureRules;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ArchitectureTest {
    private static final JavaClasses MAIN = new ClassFileImporter()
            .importUrl(Replicated.class.getProtectionDomain().getCodeSource().getLocation());

    @Test
    void shouldUseOnlyThePublicApi() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .haveNameMatching("io\\.tidemark\\.(?!statemachine\\.|log\\.thread\\.|"
                        + "(client|broker|log|metrics)\\.[A-Z]|wire\\.ErrorCode).*")
                .check(MAIN);
    }

    // Many of Agrona's classes need a JVM flag, and the rule of the other modules does not see this one.
    @Test
    void shouldNotUseAgrona() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.agrona..")
                .check(MAIN);
    }

    @Test
    void shouldKeepTheCoreDeterministic() {
        noClasses()
                .that()
                .resideInAPackage("..core")
                .should()
                .dependOnClassesThat()
                .haveNameMatching("java\\.(lang\\.(Thread|System)|time\\..*|net\\..*|nio\\.file\\..*|security\\..*"
                        + "|util\\.(Random|Hash.*|concurrent\\..*))|org\\.slf4j\\..*|io\\.tidemark\\.client\\..*")
                .check(MAIN);
    }

    @Test
    void shouldKeepTheStructureRules() {
        StructureRules.check(MAIN);
    }
}
