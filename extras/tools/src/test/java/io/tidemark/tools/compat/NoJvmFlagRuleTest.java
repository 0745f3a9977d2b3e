package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.log.memory.RawMemory;
import io.tidemark.log.memory.SafeBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.AtomicBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps everything that needs a JVM flag in the package {@code io.tidemark.log.memory}. */
@Tag("slow")
class NoJvmFlagRuleTest {
    @Test
    void shouldUseWhatNeedsTheFlagOnlyBehindTheFactory() {
        Set<String> restricted = classesThatNeedTheFlag();
        for (String name : List.of(
                "UnsafeBuffer",
                "ExpandableArrayBuffer",
                "IoUtil",
                "OneToOneRingBuffer",
                "ManyToOneConcurrentArrayQueue")) {
            assertTrue(restricted.stream().anyMatch(type -> type.endsWith("." + name)), name);
        }
        restricted.addAll(List.of(RawMemory.class.getName(), SafeBuffer.class.getName()));

        List<String> names =
                Stream.concat(restricted.stream(), Stream.of("addressOffset")).toList();
        Set<String> uses = new TreeSet<>();
        for (JavaClass type : new ClassFileImporter()
                .withImportOption(
                        ClassFiles.mentioning(names, "/test-classes/", "-tests.jar", "/shaded/", "/log/memory/"))
                .importPackages("io.tidemark")) {
            type.getDirectDependenciesFromSelf().stream()
                    .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                    .filter(target -> restricted.contains(target.getName()))
                    .forEach(target -> uses.add(type.getSimpleName() + " uses " + target.getSimpleName()));
            type.getCodeUnitAccessesFromSelf().stream()
                    .filter(call -> call.getName().equals("addressOffset"))
                    .forEach(call -> uses.add(type.getSimpleName() + " uses addressOffset"));
        }

        // These three work with and without the flag.
        assertEquals(
                Set.of("FileWindow uses SafeBuffer", "RecordCursor uses RawMemory", "RecordFields uses RawMemory"),
                uses);
    }

    /** Follows Agrona's bytecode back from its access to the JDK, and from the interface that only that implements. */
    private static Set<String> classesThatNeedTheFlag() {
        var agrona = new ClassFileImporter().importPackages("org.agrona");
        Deque<JavaClass> pending =
                new ArrayDeque<>(List.of(agrona.get(UnsafeApi.class), agrona.get(AtomicBuffer.class)));
        Set<String> names = new TreeSet<>();
        while (!pending.isEmpty()) {
            JavaClass type = pending.pop();
            if (names.add(type.getName())) {
                type.getDirectDependenciesToSelf().forEach(dependency -> pending.push(dependency.getOriginClass()));
            }
        }
        return names;
    }
}
