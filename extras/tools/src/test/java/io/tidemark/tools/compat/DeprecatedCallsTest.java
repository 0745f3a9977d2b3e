package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Replaces javac's deprecation lint, which cannot exempt the helpers that are deprecated only for users. */
@Tag("long")
final class DeprecatedCallsTest {
    @Test
    void shouldCallNothingElseThatIsDeprecated() {
        assumeTrue(Runtime.version().feature() == 17, "later JDKs deprecate methods that have no replacement in 17");

        List<String> calls = new ClassFileImporter()
                        .withImportOption(location -> Stream.of("/test-classes/", "-tests.jar", "/shaded/")
                                .noneMatch(location::contains))
                        .importPackages("io.tidemark")
                        .stream()
                        .flatMap(type -> type.getAccessesFromSelf().stream())
                        .filter(DeprecatedCallsTest::isDeprecated)
                        .map(call -> call.getOriginOwner().getSimpleName() + " uses "
                                + call.getTargetOwner().getSimpleName())
                        .distinct()
                        .sorted()
                        .toList();

        // These calls have @SuppressWarnings, which class files do not keep.
        assertEquals(List.of("EtcdNetwork uses NettyChannelBuilder", "EtcdNetwork uses NioEventLoopGroup"), calls);
    }

    private static boolean isDeprecated(JavaAccess<?> call) {
        boolean isOurs = call.getTargetOwner().getName().matches("io\\.tidemark\\.(?!shaded).*");
        return call.getTarget().isAnnotatedWith(Deprecated.class)
                || (!isOurs && call.getTargetOwner().isAnnotatedWith(Deprecated.class));
    }
}
