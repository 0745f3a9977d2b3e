package io.tidemark.coordination.zk;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.tidemark.testing.StructureRules;
import io.tidemark.testing.StructureRules.MainClasses;
import java.nio.file.Files;
import java.util.Random;

/** Dependency rules of this module. */
@AnalyzeClasses(locations = MainClasses.class, importOptions = MainClasses.class)
@ArchTag("slow")
final class ArchitectureTest {
    @ArchTest
    static final ArchRule KNOWS_ONLY_THE_INTERFACE_AND_ZOOKEEPER = classes()
            .that()
            .haveNameNotMatching(".*TlsClientPort.*")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    "java..",
                    "javax.net.ssl..",
                    "javax.security..",
                    "io.tidemark.coordination",
                    "io.tidemark.coordination.internal..",
                    "io.tidemark.coordination.spi",
                    "io.tidemark.coordination.thread",
                    "io.tidemark.coordination.zk..",
                    "org.apache.jute..",
                    "org.apache.zookeeper..",
                    "org.jspecify..",
                    "org.slf4j..");

    @ArchTest
    static final ArchRule THE_CLIENT_NEEDS_NO_SERVER = noClasses()
            .that()
            .resideOutsideOfPackage("..embedded")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.apache.zookeeper.server..");

    @ArchTest
    static final ArchRule CLOCKS_AND_THREADS_ARE_PASSED_IN = noClasses()
            .should()
            .callMethod(System.class, "nanoTime")
            .orShould()
            .callMethod(System.class, "currentTimeMillis")
            .orShould()
            .callMethod(Math.class, "random")
            .orShould()
            .callMethod(Thread.class, "sleep", long.class)
            .orShould()
            .callConstructor(Thread.class, Runnable.class)
            .orShould()
            .callConstructor(Thread.class, Runnable.class, String.class)
            .orShould()
            .callConstructor(Random.class);

    @ArchTest
    static final ArchRule ONLY_THE_SERVER_USES_FILES = noClasses()
            .that()
            .resideOutsideOfPackage("..embedded")
            .should()
            .dependOnClassesThat()
            .areAssignableTo(Files.class);

    @ArchTest
    static final ArchRule ONLY_THE_PROVIDERS_ARE_PUBLIC =
            classes().that().arePublic().and().areTopLevelClasses().should().haveSimpleNameEndingWith("Provider");

    private ArchitectureTest() {}

    @ArchTest
    static void shouldKeepTheStructureRules(JavaClasses classes) {
        StructureRules.check(classes);
    }
}
