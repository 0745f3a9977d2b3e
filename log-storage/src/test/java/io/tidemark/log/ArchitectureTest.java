package io.tidemark.log;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMembers;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.tidemark.log.io.FileSystem;
import io.tidemark.testing.StructureRules;
import io.tidemark.testing.StructureRules.Limit;
import io.tidemark.testing.StructureRules.MainClasses;
import java.nio.file.Files;
import java.util.Calendar;
import java.util.Date;
import java.util.Random;
import java.util.Timer;
import java.util.UUID;
import org.agrona.concurrent.SystemNanoClock;

/** Checks the module's dependencies, its pure packages, and the calls reserved for the I/O layer. */
@AnalyzeClasses(locations = MainClasses.class, importOptions = MainClasses.class)
@ArchTag("slow")
class ArchitectureTest {
    private static final String RETENTION_DECISIONS =
            ".*[.]((Retention|SizeLimit|Roll)Policy|Retention(Rules|Decision)|LogFacts|WallClockHistory)([$].*)?";

    @ArchTest
    static final ArchRule DEPENDS_ON_NO_OTHER_MODULE = classes()
            .that()
            .resideOutsideOfPackage("io.tidemark.log.codec")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage("io.tidemark.log..", "java..", "org.agrona..", "org.jetbrains..", "org.jspecify..");

    @ArchTest
    static final ArchRule CODECS_KNOW_THEIR_LIBRARIES = classes()
            .that()
            .resideInAPackage("io.tidemark.log.codec")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    "io.tidemark.log",
                    "io.tidemark.log.codec",
                    "io.tidemark.log.format",
                    "io.tidemark.log.memory",
                    "java..",
                    "org.agrona..",
                    "org.jetbrains..",
                    "org.jspecify..",
                    "org.xerial.snappy",
                    "net.jpountz.lz4",
                    "com.github.luben.zstd");

    @ArchTest
    static final ArchRule FORMAT_IS_PURE = classes()
            .that()
            .resideInAPackage("io.tidemark.log.format")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    "io.tidemark.log.format",
                    "io.tidemark.log.memory",
                    "java.lang",
                    "java.lang.invoke",
                    "java.util",
                    "java.util.zip",
                    "java.nio",
                    "org.agrona",
                    "org.jetbrains..",
                    "org.jspecify..");

    /** No clock, thread, file, socket or logger. {@code System} includes {@code System.Logger}. */
    @ArchTest
    static final ArchRule UPLOAD_IS_PURE = noClasses()
            .that()
            .resideInAPackage("io.tidemark.log.archive.upload")
            .should()
            .dependOnClassesThat(resideInAnyPackage(
                            "java.util.concurrent..",
                            "java.nio.file..",
                            "java.net..",
                            "java.time..",
                            "io.tidemark.log.thread")
                    .or(belongToAnyOf(System.class, Thread.class, FileSystem.class, SystemNanoClock.class)));

    @ArchTest
    static final ArchRule RETENTION_IS_PURE = classes()
            .that()
            .haveNameMatching(RETENTION_DECISIONS)
            .should()
            .onlyDependOnClassesThat(resideInAnyPackage(
                            "java.lang", "java.util", "java.util.function", "java.util.stream", "org.jspecify..")
                    .or(nameMatching(RETENTION_DECISIONS))
                    .and(not(belongToAnyOf(
                            System.class,
                            Thread.class,
                            Runtime.class,
                            Process.class,
                            ProcessBuilder.class,
                            Calendar.class,
                            Date.class,
                            Timer.class,
                            UUID.class))));

    @ArchTest
    static final ArchRule IO_DEPENDS_ON_NO_HIGHER_LAYER = classes()
            .that()
            .resideInAPackage("io.tidemark.log.io..")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    "io.tidemark.log.io..",
                    "io.tidemark.log.memory",
                    "io.tidemark.log.thread",
                    "java..",
                    "org.agrona..",
                    "org.jetbrains..",
                    "org.jspecify..");

    /** A log's own description is its bounds file. */
    @ArchTest
    static final ArchRule ONLY_THE_ARCHIVE_HAS_A_MANIFEST = noMembers()
            .that()
            .areDeclaredInClassesThat()
            .resideInAnyPackage("..backup", "..checkpoint", "..origin", "..recovery", "..store")
            .should()
            .haveNameMatching("(?i).*manifest.*");

    /** The fakes are compiled with the library, but are not in its jar. */
    @ArchTest
    static final ArchRule LIBRARY_USES_NO_FIXTURES = noClasses()
            .that()
            .resideOutsideOfPackage("io.tidemark.log.io.fake")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.tidemark.log.io.fake");

    @ArchTest
    static final ArchRule ONLY_IO_ACCESSES_FILES = noClasses()
            .that()
            .resideOutsideOfPackages("io.tidemark.log.io", "io.tidemark.log.io.internal", "io.tidemark.log.memory")
            .should()
            .dependOnClassesThat()
            .areAssignableTo(Files.class)
            .orShould()
            .dependOnClassesThat()
            .resideInAPackage("java.nio.channels");

    @ArchTest
    static final ArchRule NO_SYSTEM_CLOCK_OR_RANDOMNESS = noClasses()
            .should()
            .callMethod(System.class, "nanoTime")
            .orShould()
            .callMethod(System.class, "currentTimeMillis")
            .orShould()
            .callMethod(Math.class, "random")
            .orShould()
            .callMethod(Thread.class, "sleep", long.class)
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(Random.class)
            .orShould()
            .callConstructor(Thread.class, Runnable.class);

    @ArchTest
    static final ArchRule NO_OUTPUT_NO_EXIT = noClasses()
            .should()
            .accessField(System.class, "out")
            .orShould()
            .accessField(System.class, "err")
            .orShould()
            .callMethod(System.class, "exit", int.class);

    @ArchTest
    static void shouldKeepTheStructureRules(JavaClasses classes) {
        StructureRules.check(
                classes, Limit.MUTABLE_FIELDS.exempt("log.RecordCursor", 17, "a part would add a load to each record"));
    }
}
