package io.tidemark.backup.internal;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.backup.Backup;
import io.tidemark.testing.StructureRules;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ArchitectureTest {
    private static final JavaClasses MAIN = new ClassFileImporter()
            .importUrl(Backup.class.getProtectionDomain().getCodeSource().getLocation());

    // The internal packages among these are those that the module descriptors export to the backup.
    @Test
    void shouldBeOnlyAClientAndALog() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .haveNameMatching("io\\.tidemark\\.(?!backup\\.|(client|log|metrics|text|wire"
                        + "|client\\.internal\\.(admin|agent|consumer|listener)"
                        + "|log\\.(archive\\.upload|codec|format|io|io\\.(internal|retry)|memory|thread))\\.[A-Z]).*")
                .check(MAIN);
    }

    // Many of Agrona's classes need a JVM flag.
    @Test
    void shouldUseOnlyTheInterfacesOfAgronasBuffers() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .haveNameMatching("org\\.agrona\\.(?!(Mutable)?DirectBuffer$|concurrent\\.NanoClock$).*")
                .check(MAIN);
    }

    @Test
    void shouldWriteAndRestoreIndependentlyOnTopOfTheStore() {
        noClasses()
                .that()
                .resideInAnyPackage("..internal.store", "..internal.write")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("..internal.restore")
                .check(MAIN);
        noClasses()
                .that()
                .resideInAnyPackage("..internal.store", "..internal.restore")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("..internal.write")
                .check(MAIN);
    }

    @Test
    void shouldKeepTheStructureRules() {
        StructureRules.check(MAIN);
    }
}
