package io.tidemark.tools;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.coordination.internal.support.DurableFiles;
import io.tidemark.coordination.internal.support.PrivateFiles;
import io.tidemark.log.io.internal.LockFile;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.Utf8;
import io.tidemark.log.store.StoreVerdict;
import io.tidemark.wire.ErrorCode;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.Random;

/** Dependency rules of the command line. */
@AnalyzeClasses(packages = "io.tidemark.tools", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
final class ArchitectureTest {
    private static final String SYSTEM = "io.tidemark.tools.system";
    private static final String VERIFY = "io.tidemark.tools.verify";

    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES =
            slices().matching("io.tidemark.(**)").should().beFreeOfCycles();

    // The verifier shares the names of files, the lock, the verdict of an open and UTF-8, but no parser of batches.
    @ArchTest
    static final ArchRule VERIFY_USES_ONLY_THE_JDK = classes()
            .that()
            .resideInAPackage(VERIFY)
            .should()
            .onlyDependOnClassesThat(resideInAnyPackage("java..", "org.jspecify..", VERIFY)
                    .or(belongToAnyOf(LockFile.class, LogFile.class, StoreVerdict.class, Utf8.class)));

    @ArchTest
    static final ArchRule SYSTEM_USES_ONLY_THE_JDK_AND_COMMONS_IO = classes()
            .that()
            .resideInAPackage(SYSTEM)
            .should()
            .onlyDependOnClassesThat(resideInAnyPackage("java..", "org.apache.commons.io..", "org.jspecify..", SYSTEM)
                    .or(belongToAnyOf(DurableFiles.class, PrivateFiles.class, Processes.class)));

    // Tools use the public API and the metadata classes, not broker internals.
    @ArchTest
    static final ArchRule TOOLS_USE_PUBLIC_PACKAGES = noClasses()
            .should()
            .dependOnClassesThat(resideInAnyPackage(
                            "io.tidemark.log.*..",
                            "io.tidemark.backup.internal..",
                            "io.tidemark.pipeline..",
                            "io.tidemark.fetch..",
                            "io.tidemark.conductor..",
                            "io.tidemark.transport..",
                            "io.tidemark.wire..",
                            "io.netty..")
                    .and(not(belongToAnyOf(
                            ErrorCode.class,
                            LockFile.class,
                            Buffers.class,
                            Utf8.class,
                            LogFile.class,
                            StoreVerdict.class))));

    @ArchTest
    static final ArchRule ONLY_SYSTEM_USES_CLOCKS_AND_THREADS = noClasses()
            .that()
            .resideOutsideOfPackage(SYSTEM)
            .should()
            .callMethod(System.class, "nanoTime")
            .orShould()
            .callMethod(System.class, "currentTimeMillis")
            .orShould()
            .callConstructor(Thread.class, Runnable.class)
            .orShould()
            .callConstructor(Thread.class, Runnable.class, String.class)
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(ProcessBuilder.class)
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(Process.class)
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(Runtime.class);

    @ArchTest
    static final ArchRule NO_SLEEP_OR_UNSEEDED_RANDOM = noClasses()
            .should()
            .callMethod(Thread.class, "sleep", long.class)
            .orShould()
            .callMethod(Math.class, "random")
            .orShould()
            .callConstructor(Random.class);

    @ArchTest
    static final ArchRule ONLY_SYSTEM_AND_VERIFY_USE_FILES = noClasses()
            .that()
            .resideOutsideOfPackages(SYSTEM, VERIFY)
            .should()
            .dependOnClassesThat()
            .areAssignableTo(Files.class)
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(FileChannel.class);

    @ArchTest
    static final ArchRule ONLY_MAIN_EXITS_THE_PROCESS = noClasses()
            .that()
            .areNotAssignableTo(Tidemark.class)
            .should()
            .callMethod(System.class, "exit", int.class)
            .orShould()
            .accessField(System.class, "out")
            .orShould()
            .accessField(System.class, "err")
            .orShould()
            .accessField(System.class, "in");

    private ArchitectureTest() {}
}
