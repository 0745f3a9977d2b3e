package io.tidemark.client;

import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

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
            .mayOnlyBeAccessedByLayers("client")
            .whereLayer("client")
            .mayNotBeAccessedByAnyLayer()
            .whereLayer("producer")
            .mayOnlyBeAccessedByLayers("client")
            .whereLayer("consumer")
            .mayOnlyBeAccessedByLayers("client")
            .whereLayer("admin")
            .mayOnlyBeAccessedByLayers("client");
}
