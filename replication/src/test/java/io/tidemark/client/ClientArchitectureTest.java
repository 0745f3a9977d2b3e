package io.tidemark.client;

import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.List;

/** Dependency rules between the packages that implement the client. */
@AnalyzeClasses(packages = "io.tidemark.client.internal", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
class ClientArchitectureTest {
    @ArchTest
    static final ArchRule CLIENT_PACKAGES_ARE_LAYERED = layeredArchitecture()
            .consideringOnlyDependenciesInAnyPackage("io.tidemark.client.internal..")
            .layer("client")
            .definedBy("io.tidemark.client.internal")
            .layer("producer")
            .definedBy("io.tidemark.client.internal.producer..")
            .layer("consumer")
            .definedBy("io.tidemark.client.internal.consumer..")
            .layer("admin")
            .definedBy("io.tidemark.client.internal.admin..")
            .layer("listener")
            .definedBy("io.tidemark.client.internal.listener..")
            .whereLayer("listener")
            .mayOnlyBeAccessedByLayers("client", "admin")
            .whereLayer("client")
            .mayNotBeAccessedByAnyLayer()
            .whereLayer("producer")
            .mayOnlyBeAccessedByLayers("client")
            .whereLayer("consumer")
            .mayOnlyBeAccessedByLayers("client")
            .whereLayer("admin")
            .mayOnlyBeAccessedByLayers("client");

    /** Fixes the call sites of each step of an append, so a new way to send cannot repeat the sequence. */
    @ArchTest
    static void producerHasOneAppendPath(JavaClasses classes) {
        assertEquals(
                List.of("ClientProducer.append", "ClientProducer.awaitTurn"),
                producerCallers(classes, "ClientProducer", "lockIfRoom"));
        assertEquals(List.of("ClientProducer.lockIfRoom"), producerCallers(classes, "PartitionQueue", "beginAppend"));
        assertEquals(List.of("ClientProducer.append"), producerCallers(classes, "RecordContent", "write"));
        assertEquals(List.of("ClientProducer.append"), producerCallers(classes, "ClientProducer", "unlock"));
        assertEquals(List.of("ClientProducer.unlock"), producerCallers(classes, "PartitionQueue", "endAppend"));
    }

    private static List<String> producerCallers(JavaClasses classes, String type, String method) {
        return classes.get("io.tidemark.client.internal.producer." + type).getAccessesToSelf().stream()
                .filter(access -> access.getName().equals(method))
                .map(access -> access.getOrigin())
                .distinct()
                .map(caller -> caller.getOwner().getSimpleName() + "." + caller.getName())
                .sorted()
                .toList();
    }
}
