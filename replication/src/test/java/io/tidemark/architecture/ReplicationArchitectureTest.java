package io.tidemark.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.lang.conditions.ArchConditions.callMethod;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.internal.TlsMaterial;
import io.tidemark.coordination.internal.support.DurableFiles;
import io.tidemark.coordination.internal.support.PrivateFiles;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.TypedPath;
import io.tidemark.coordination.internal.support.TypedText;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.StructureRules;
import io.tidemark.testing.StructureRules.MainClasses;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/** Dependency rules for this module's packages. */
@AnalyzeClasses(locations = MainClasses.class, importOptions = MainClasses.class)
@ArchTag("slow")
class ReplicationArchitectureTest {
    /** Operators and tests call these; the simulator does not. */
    private static final DescribedPredicate<JavaClass> SECURITY_FILE_WRITERS =
            simpleName("ScramCredentialsFile").or(simpleName("DevelopmentCa"));

    // API entry points create their implementations, which in turn use the API's value types.
    @ArchTest
    static final ArchRule PACKAGES_HAVE_NO_CYCLES = slices().matching("io.tidemark.(**)")
            .should()
            .beFreeOfCycles()
            .ignoreDependency(resideInAPackage("io.tidemark.client"), resideInAPackage("io.tidemark.client.internal.."))
            .ignoreDependency(resideInAPackage("io.tidemark.broker"), resideInAPackage("io.tidemark.broker.internal.."))
            .ignoreDependency(
                    resideInAPackage("io.tidemark.security"), resideInAPackage("io.tidemark.security.internal"));

    // Features plug in through LaneService, and the cluster's state arrives as an image.
    @ArchTest
    static final ArchRule THE_LANE_KNOWS_ONLY_REPLICATION = noClasses()
            .that()
            .resideInAnyPackage("io.tidemark.pipeline..", "io.tidemark.fetch..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.tidemark.controller..", "io.tidemark.coordinator..");

    // Migration blocks and uses real files, time and randomness, so brokers and clients must not call it.
    @ArchTest
    static final ArchRule NO_PACKAGE_DEPENDS_ON_MIGRATION = noClasses()
            .that()
            .resideOutsideOfPackage("io.tidemark.migration..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.tidemark.migration..");

    // Writing to a store needs one of these. Migration leaves that to move, which brokers and the simulator run too.
    @ArchTest
    static final ArchRule ONLY_MOVE_COPIES_METADATA = noClasses()
            .that()
            .resideInAPackage("io.tidemark.migration..")
            .should()
            .dependOnClassesThat()
            .haveNameMatching("io[.]tidemark[.].*[.](StoreCopy|Version|TxnResult)");

    @ArchTest
    static final ArchRule THE_TRANSACTION_COORDINATOR_HAS_ITS_PACKAGE = noClasses()
            .that()
            .resideInAPackage("io.tidemark.coordinator..")
            .and()
            .haveSimpleNameStartingWith("Transaction")
            .should()
            .resideOutsideOfPackage("..transaction");

    // Back ends are discovered by URI scheme, so their libraries remain optional.
    @ArchTest
    static final ArchRule NO_BACK_END_IS_NAMED = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.tidemark.coordination.zk..",
                    "io.tidemark.coordination.etcd..",
                    "io.tidemark.coordination.local..",
                    "org.apache.zookeeper..",
                    "io.etcd..",
                    "io.tidemark.fixture..",
                    "io.tidemark.tools..",
                    "io.tidemark.jmh..");

    @ArchTest
    static final ArchRule ONLY_THE_CONTROL_PLANE_USES_COORDINATION = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.tidemark.conductor..",
                    "io.tidemark.metadata..",
                    "io.tidemark.client..",
                    "io.tidemark.broker..",
                    "io.tidemark.migration..",
                    "io.tidemark.security..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.tidemark.coordination..");

    // Security shares the handling of secrets, key stores and their files with the back ends.
    @ArchTest
    static final ArchRule SECURITY_DOES_NOT_USE_THE_COORDINATION_STORE = noClasses()
            .that()
            .resideInAPackage("io.tidemark.security..")
            .should()
            .dependOnClassesThat(resideInAPackage("io.tidemark.coordination..")
                    .and(not(belongToAnyOf(
                            CoordinationException.class,
                            DurableFiles.class,
                            PrivateFiles.class,
                            Secret.class,
                            SystemSeam.class,
                            TlsMaterial.class,
                            TlsStore.class,
                            TypedPath.class,
                            TypedText.class))));

    @ArchTest
    static final ArchRule NETTY_IS_NAMED_BY_THE_TRANSPORT_ONLY = noClasses()
            .that()
            .resideOutsideOfPackage("io.tidemark.transport..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.netty..");

    @ArchTest
    static final ArchRule SOCKETS_ARE_NAMED_BY_THE_TRANSPORT_ONLY = noClasses()
            .that()
            .resideOutsideOfPackage("io.tidemark.transport..")
            .and(not(SECURITY_FILE_WRITERS))
            .should()
            .dependOnClassesThat()
            .haveNameMatching("java\\.net\\.(Socket|ServerSocket|DatagramSocket)|java\\.nio\\.channels\\..*");

    @ArchTest
    static final ArchRule ONLY_PIPELINE_USES_DISRUPTOR = noClasses()
            .that()
            .resideOutsideOfPackage("io.tidemark.pipeline..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("com.lmax.disruptor..");

    @ArchTest
    static final ArchRule ONLY_METADATA_MIGRATION_AND_HTTP_USE_JSON = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.tidemark.metadata", "io.tidemark.migration..", "io.tidemark.broker.internal.http")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("com.fasterxml.jackson..");

    // Clients use the wire protocol even when the broker is in the same process.
    @ArchTest
    static final ArchRule CLIENTS_AND_MIGRATION_DO_NOT_USE_THE_BROKER = noClasses()
            .that()
            .resideInAnyPackage("io.tidemark.client..", "io.tidemark.migration..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.tidemark.broker..",
                    "io.tidemark.conductor..",
                    "io.tidemark.fetch..",
                    "io.tidemark.pipeline..",
                    "io.tidemark.coordinator.service..");

    // What a client shares with these is in wire.
    @ArchTest
    static final ArchRule CLIENTS_DO_NOT_USE_THE_COORDINATORS_OR_THE_CONTROLLER = noClasses()
            .that()
            .resideInAPackage("io.tidemark.client..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.tidemark.coordinator..", "io.tidemark.controller..");

    @ArchTest
    static final ArchRule CONDUCTOR_PACKAGES_ARE_LAYERED = layeredArchitecture()
            .consideringOnlyDependenciesInAnyPackage("io.tidemark.conductor..")
            .layer("conductor")
            .definedBy("io.tidemark.conductor")
            .layer("failure")
            .definedBy("io.tidemark.conductor.failure..")
            .layer("controller")
            .definedBy("io.tidemark.conductor.controller..")
            .layer("session")
            .definedBy("io.tidemark.conductor.session..")
            .layer("cluster")
            .definedBy("io.tidemark.conductor.cluster..")
            .whereLayer("conductor")
            .mayNotBeAccessedByAnyLayer()
            .whereLayer("failure")
            .mayOnlyBeAccessedByLayers("conductor")
            .whereLayer("controller")
            .mayOnlyBeAccessedByLayers("conductor", "failure")
            .whereLayer("session")
            .mayOnlyBeAccessedByLayers("conductor", "failure", "controller");

    @ArchTest
    static final ArchRule NO_PACKAGE_DEPENDS_ON_BROKER = noClasses()
            .that()
            .resideOutsideOfPackage("io.tidemark.broker..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.tidemark.broker..");

    @ArchTest
    static final ArchRule WIRE_DEPENDS_ONLY_ON_BUFFERS_AND_PARTITION_NAMES = noClasses()
            .that()
            .resideInAnyPackage("io.tidemark.wire..")
            .should()
            .dependOnClassesThat(resideInAPackage("io.tidemark..")
                    .and(not(resideInAPackage("io.tidemark.wire..")))
                    .and(not(resideInAPackage("io.tidemark.log.memory")))
                    .and(not(belongToAnyOf(TopicPartition.class))));

    @ArchTest
    static final ArchRule LOG_INTERNALS_ARE_NOT_USED = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.tidemark.log.checkpoint..",
                    "io.tidemark.log.clean..",
                    "io.tidemark.log.core..",
                    "io.tidemark.log.read..",
                    "io.tidemark.log.state..",
                    "io.tidemark.log.tail..",
                    "io.tidemark.log.write..",
                    "io.tidemark.log.store..",
                    "io.tidemark.log.segment..",
                    "io.tidemark.log.format..",
                    "io.tidemark.log.recovery..");

    /**
     * {@code broker} opens the coordination client and ControlPlane hands it to its parts. Migration tools and a
     * client's bootstrap use clients of their own.
     */
    @ArchTest
    static final ArchRule ONLY_THE_CONTROL_PLANE_USES_THE_COORDINATION_STORE = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.tidemark.conductor..",
                    "io.tidemark.broker..",
                    "io.tidemark.migration..",
                    "io.tidemark.metadata.move..",
                    "io.tidemark.metadata.rebuild..",
                    "io.tidemark.coordination..")
            .and()
            .haveNameNotMatching(".*\\.BrokerAddresses(\\$.*)?")
            .or()
            .haveNameMatching(
                    ".*\\.conductor\\.(ConductorAgent|RoleDriver|MaintenanceAgent|Lanes|\\w+Listener)(\\$.*)?")
            .should()
            .dependOnClassesThat()
            .haveNameMatching("io\\.tidemark\\.coordination\\.(Coordination|Session|Version)");

    // SCRAM nonces and salts must be unpredictable, so they never come from an injected generator.
    @ArchTest
    static final ArchRule CLOCKS_THREADS_AND_RANDOMNESS_ARE_INJECTED = noClasses()
            .that()
            .doNotHaveFullyQualifiedName("io.tidemark.broker.SystemDependencies")
            .and()
            .doNotHaveFullyQualifiedName("io.tidemark.security.internal.Scram")
            .and()
            .resideOutsideOfPackage("io.tidemark.migration..")
            .should(callMethod(System.class, "nanoTime"))
            .orShould(callMethod(System.class, "currentTimeMillis"))
            .orShould(callMethod(Math.class, "random"))
            .orShould(callMethod(UUID.class, "randomUUID"))
            .orShould(callMethod(ThreadLocalRandom.class, "current"))
            .orShould()
            .callConstructor(Random.class)
            .orShould()
            .callConstructor(SecureRandom.class)
            .orShould()
            .callConstructor(Thread.class, Runnable.class)
            .orShould()
            .callConstructor(Thread.class, Runnable.class, String.class);

    @ArchTest
    static final ArchRule ONLY_MIGRATION_AND_SECURITY_TOOLS_USE_FILES_DIRECTLY = noClasses()
            .that()
            .resideOutsideOfPackage("io.tidemark.migration..")
            .and(not(SECURITY_FILE_WRITERS))
            .should()
            .dependOnClassesThat()
            .areAssignableTo(Files.class)
            .orShould()
            .dependOnClassesThat()
            .areAssignableTo(FileChannel.class);

    @ArchTest
    static final ArchRule NO_CLASS_SLEEPS_PRINTS_OR_EXITS = noClasses()
            .should(callMethod(Thread.class, "sleep", long.class))
            .orShould(callMethod(System.class, "exit", int.class))
            .orShould(callMethod(Runtime.class, "halt", int.class))
            .orShould()
            .accessField(System.class, "out")
            .orShould()
            .accessField(System.class, "err");

    @ArchTest
    static final ArchRule LOWER_LAYERS_DO_NOT_LOG = noClasses()
            .that()
            .resideInAnyPackage(
                    "io.tidemark.metadata..",
                    "io.tidemark.migration..",
                    "io.tidemark.wire..",
                    "io.tidemark.fetch..",
                    "io.tidemark.transport..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.slf4j..");

    @ArchTest
    static void shouldKeepTheStructureRules(JavaClasses classes) {
        StructureRules.check(classes);
    }
}
