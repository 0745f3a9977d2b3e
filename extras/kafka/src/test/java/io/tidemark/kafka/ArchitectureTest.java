package io.tidemark.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.testing.StructureRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Holds the module's structure, and rules whose violation would show only in the shaded jar or on the module path. */
@Tag("slow")
class ArchitectureTest {
    private static final String ROOT = "io.tidemark.kafka";
    private static final JavaClasses MAIN = new ClassFileImporter()
            .importUrl(KafkaListener.class.getProtectionDomain().getCodeSource().getLocation());

    /** From the top. A package uses only those on lower lines. */
    private static final List<List<String>> LAYERS = List.of(
            List.of(ROOT),
            List.of(ROOT + ".records", ROOT + ".admin"),
            List.of(ROOT + ".coordinator"),
            List.of(ROOT + ".call"),
            List.of(ROOT + ".broker", ROOT + ".message"));

    private static int layerOf(String packageName) {
        for (int i = 0; i < LAYERS.size(); i++) {
            if (LAYERS.get(i).contains(packageName)) {
                return i;
            }
        }
        throw new AssertionError("add the package to the layers: " + packageName);
    }

    private static Stream<JavaClass> dependencies() {
        return MAIN.stream()
                .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                .map(dependency -> dependency.getTargetClass().getBaseComponentType());
    }

    @Test
    void shouldUseOnlyLowerLayers() {
        List<String> violations = new ArrayList<>();
        StructureRules.uses(MAIN).forEach((user, used) -> {
            String from = MAIN.get(user).getPackageName();
            for (String other : used) {
                String to = MAIN.get(other).getPackageName();
                if (!to.equals(from) && layerOf(to) <= layerOf(from)) {
                    violations.add(user + " -> " + other);
                }
            }
        });
        assertEquals(List.of(), violations);
    }

    @Test
    void shouldKeepTheStructureRules() {
        StructureRules.check(MAIN);
    }

    @Test
    void shouldHaveOnePublicClassInTheRootPackage() {
        assertEquals(
                List.of("KafkaListenerProvider"),
                MAIN.stream()
                        .filter(type -> type.getPackageName().equals(ROOT))
                        .filter(type ->
                                type.isTopLevelClass() && type.getModifiers().contains(JavaModifier.PUBLIC))
                        .map(JavaClass::getSimpleName)
                        .toList());
    }

    @Test
    void shouldUseNeitherNettyNorClassesThatLoadEverySchema() {
        assertEquals(
                List.of(),
                dependencies()
                        .map(JavaClass::getName)
                        .filter(name ->
                                name.matches("io.netty.*|org.apache.kafka.*\\.(requests\\..*|ApiKeys|ApiMessageType)"))
                        .distinct()
                        .toList());
    }

    @Test
    void shouldUseOnlyPackagesThatTheCoreExportsToIt() throws IOException {
        String module = Files.readString(Path.of("../../replication/src/main/module/module-info.java"));
        assertEquals(
                List.of(),
                dependencies()
                        .map(JavaClass::getPackageName)
                        .distinct()
                        .filter(name ->
                                name.matches("io.tidemark.(?!(kafka(\\..*)?|log|log.io|log.memory|coordination)$).*"))
                        .filter(name ->
                                !module.contains(name + ";") && !module.contains(name + " to io.tidemark.kafka"))
                        .toList());
    }
}
