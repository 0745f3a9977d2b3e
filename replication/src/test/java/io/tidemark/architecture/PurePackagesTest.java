package io.tidemark.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.tidemark.log.LogConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.setting.LogSetting;
import io.tidemark.log.setting.Setting;
import io.tidemark.wire.DrainAction;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Calendar;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.Timer;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;

/** Protocol logic must not use threads, clocks, randomness, files, sockets or loggers. */
@AnalyzeClasses(
        packages = {
            "io.tidemark.partition",
            "io.tidemark.controller",
            "io.tidemark.metadata.image",
            "io.tidemark.coordinator.group",
            "io.tidemark.coordinator.transaction",
            "io.tidemark.text"
        },
        importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
class PurePackagesTest {
    private static final DescribedPredicate<JavaClass> DATA = resideInAnyPackage(
                    "java.lang",
                    "java.lang.annotation",
                    "java.lang.invoke",
                    "java.lang.runtime",
                    "java.math",
                    "java.util",
                    "java.util.function",
                    "java.util.random",
                    "java.util.regex",
                    "java.util.stream",
                    "org.agrona.collections",
                    "org.jetbrains.annotations",
                    "org.jspecify.annotations",
                    "io.tidemark.partition..",
                    "io.tidemark.controller..",
                    "io.tidemark.metadata.image..",
                    "io.tidemark.text..")
            .or(belongToAnyOf(DrainAction.class, FileNames.class, RetentionRules.class))
            // The definitions of settings are immutable values.
            .or(belongToAnyOf(Setting.class, LogSetting.class, LogConfig.class, Duration.class));

    @ArchTest
    static final ArchRule DECISIONS_DEPEND_ON_DATA_ONLY = classes()
            .that()
            .resideOutsideOfPackage("io.tidemark.coordinator..")
            .should()
            .onlyDependOnClassesThat(DATA);

    // A coordinator also encodes its records, and handles decoded requests.
    @ArchTest
    static final ArchRule GROUPS_DEPEND_ON_DATA_AND_MESSAGES_ONLY = classes()
            .that()
            .resideInAPackage("io.tidemark.coordinator..")
            .should()
            .onlyDependOnClassesThat(DATA.or(resideInAnyPackage(
                            "io.tidemark.coordinator.group",
                            "io.tidemark.coordinator.transaction",
                            "io.tidemark.wire",
                            "java.nio",
                            "java.nio.charset"))
                    .or(belongToAnyOf(TopicPartition.class, ByteArrayOutputStream.class)));

    // These are in the allowed packages. A RandomGenerator must be passed in.
    @ArchTest
    static final ArchRule NO_THREADS_CLOCKS_OR_RANDOMNESS = noClasses()
            .should()
            .dependOnClassesThat(belongToAnyOf(
                    Thread.class,
                    System.class,
                    Process.class,
                    ProcessBuilder.class,
                    Runtime.class,
                    Timer.class,
                    Date.class,
                    Calendar.class,
                    Random.class,
                    RandomGeneratorFactory.class,
                    SplittableRandom.class))
            .orShould()
            .callMethod(Math.class, "random")
            .orShould()
            .callMethod(UUID.class, "randomUUID")
            .orShould()
            .callMethod(RandomGenerator.class, "getDefault")
            .orShould()
            .callMethod(RandomGenerator.class, "of", String.class)
            .orShould()
            .callMethod(Collections.class, "shuffle", List.class);

    // A leader works without a controller.
    @ArchTest
    static final ArchRule PARTITION_KNOWS_NO_CONTROLLER = noClasses()
            .that()
            .resideInAPackage("io.tidemark.partition..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.tidemark.controller..", "io.tidemark.metadata.image..");
}
