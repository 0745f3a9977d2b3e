package io.tidemark.coordination;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.conditions.ArchConditions.callMethod;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.tidemark.coordination.internal.UriLogin;
import io.tidemark.coordination.internal.support.DurableFiles;
import io.tidemark.coordination.internal.support.PrivateFiles;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.testing.StructureRules;
import io.tidemark.testing.StructureRules.MainClasses;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.time.Clock;
import java.time.Instant;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Dependency rules of this module. */
@AnalyzeClasses(locations = MainClasses.class, importOptions = MainClasses.class)
@ArchTag("slow")
final class ArchitectureTest {
    @ArchTest
    static final ArchRule INTERFACE_KNOWS_NO_BACK_END = classes()
            .that()
            .resideInAnyPackage("io.tidemark.coordination", "io.tidemark.coordination.spi")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    "java..",
                    "javax.crypto..",
                    "javax.net.ssl..",
                    "io.tidemark.coordination",
                    "io.tidemark.coordination.internal..",
                    "io.tidemark.coordination.spi",
                    "io.tidemark.coordination.thread",
                    "org.apache.commons.io..",
                    "org.jetbrains..",
                    "org.jspecify..",
                    "org.slf4j..");

    @ArchTest
    static final ArchRule LOCAL_KNOWS_THE_INTERFACE_ONLY = classes()
            .that()
            .resideInAPackage("io.tidemark.coordination.local")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage("java..", "io.tidemark.coordination..", "org.jspecify..");

    @ArchTest
    static final ArchRule CLOCKS_THREADS_AND_RANDOMNESS_ONLY_IN_THE_SEAM = noClasses()
            .that()
            .doNotHaveFullyQualifiedName(SystemSeam.class.getName())
            .should(callMethod(System.class, "nanoTime"))
            .orShould(callMethod(System.class, "currentTimeMillis"))
            .orShould(callMethod(Math.class, "random"))
            .orShould(callMethod(UUID.class, "randomUUID"))
            .orShould(callMethod(CompletableFuture.class, "delayedExecutor", long.class, TimeUnit.class))
            .orShould()
            .callConstructor(Random.class)
            .orShould()
            .callConstructor(Thread.class, Runnable.class)
            .orShould()
            .callConstructor(Thread.class, Runnable.class, String.class);

    // Case 30: wall clock jumps have no effect, because the wall clock is never read.
    @ArchTest
    static final ArchRule NO_WALL_CLOCK = noClasses()
            .should(callMethod(System.class, "currentTimeMillis"))
            .orShould(callMethod(Instant.class, "now"))
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(Clock.class);

    @ArchTest
    static final ArchRule FILES_ARE_TOUCHED_IN_THE_SEAM = noClasses()
            .that()
            .doNotHaveFullyQualifiedName(SystemSeam.class.getName())
            .and()
            .doNotHaveFullyQualifiedName(DurableFiles.class.getName())
            .and()
            .doNotHaveFullyQualifiedName(PrivateFiles.class.getName())
            .and()
            .haveNameNotMatching("io\\.tidemark\\.coordination\\.local\\.DiskDirectory.*")
            .should()
            .dependOnClassesThat()
            .areAssignableTo(Files.class)
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(FileChannel.class);

    @ArchTest
    static final ArchRule NO_SLEEP_EXIT_OR_CONSOLE = noClasses()
            .should(callMethod(Thread.class, "sleep", long.class))
            .orShould(callMethod(System.class, "exit", int.class))
            .orShould()
            .accessField(System.class, "out")
            .orShould()
            .accessField(System.class, "err");

    // The released API and SPI packages depend on each other, and Coordinations parses a login.
    // No other cycle is allowed.
    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES = slices().matching("io.tidemark.(**)")
            .should()
            .beFreeOfCycles()
            .ignoreDependency(
                    resideInAPackage("io.tidemark.coordination"), resideInAPackage("io.tidemark.coordination.spi"))
            .ignoreDependency(Coordinations.class, UriLogin.class);

    private ArchitectureTest() {}

    @ArchTest
    static void shouldKeepTheStructureRules(JavaClasses classes) {
        StructureRules.check(classes);
    }
}
