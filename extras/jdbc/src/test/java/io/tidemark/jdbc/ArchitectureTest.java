package io.tidemark.jdbc;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.testing.StructureRules;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ArchitectureTest {
    private static final JavaClasses MAIN = new ClassFileImporter()
            .importUrl(Outbox.class.getProtectionDomain().getCodeSource().getLocation());

    @Test
    void shouldUseOnlyThePublicApi() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .haveNameMatching("io\\.tidemark\\.(?!jdbc\\.|log\\.thread\\.|"
                        + "(client|log)\\.[A-Z]|wire\\.ErrorCode).*|org\\.(agrona|postgresql)\\..*")
                .check(MAIN);
    }

    @Test
    void shouldKeepTheStructureRules() {
        StructureRules.check(MAIN);
    }
}
