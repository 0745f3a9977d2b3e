package io.tidemark.log.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.store.DryRunFileSystem;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Calls every method of {@link FileSystem} on a wrapper, and checks what reaches the file system below it. */
class ForwardingFileSystemTest {
    /** What a dry run may pass on. A method that is added to the interface counts as a write until it is listed. */
    private static final Set<String> READS = Set.of(
            "exists",
            "isDirectory",
            "isSymbolicLink",
            "sizeOf",
            "list",
            "lockShared",
            "bootId",
            "mountId",
            "lastModifiedMs",
            "statusChangedMs",
            "inode",
            "linkCount",
            "bornMs",
            "hasStableFileKeys",
            "hasStableInodes",
            "usableBytes",
            "totalBytes",
            "newId",
            "isCopyOnWrite",
            "canMap",
            "flushesMappings",
            "isWindows",
            "spareMappedFiles");

    private static final Map<Class<?>, Object> RESULTS =
            Map.of(boolean.class, true, long.class, 7L, int.class, 8, String.class, "id");

    private final List<String> calls = new ArrayList<>();
    private final FileSystem below = (FileSystem) Proxy.newProxyInstance(
            FileSystem.class.getClassLoader(), new Class<?>[] {FileSystem.class}, (proxy, method, arguments) -> {
                calls.add(describe(method, arguments == null ? new Object[0] : arguments));
                return RESULTS.get(method.getReturnType());
            });

    private static String describe(Method method, Object[] arguments) {
        return method.getName() + Arrays.toString(arguments);
    }

    private static Object[] argumentsOf(Method method, String directory, OpenMode mode) {
        final Class<?>[] types = method.getParameterTypes();
        final Object[] arguments = new Object[types.length];
        for (int i = 0; i < types.length; i++) {
            arguments[i] = types[i] == Path.class
                    ? Path.of(directory, "file" + i)
                    : types[i] == OpenMode.class ? mode : RESULTS.get(types[i]);
        }
        return arguments;
    }

    @Test
    void shouldForwardEveryMethodWithTranslatedPaths() throws ReflectiveOperationException {
        final FileSystem wrapper = new ForwardingFileSystem(below) {
            @Override
            protected Path translate(Path path) {
                return Path.of("other").resolve(path.getFileName());
            }
        };
        for (final Method method : FileSystem.class.getMethods()) {
            calls.clear();
            final Object result = method.invoke(wrapper, argumentsOf(method, "given", OpenMode.CREATE));
            assertEquals(List.of(describe(method, argumentsOf(method, "other", OpenMode.CREATE))), calls);
            assertEquals(RESULTS.get(method.getReturnType()), result, method.getName());
        }
    }

    @Test
    void shouldPassOnEveryReadAndNoWriteInADryRun() throws ReflectiveOperationException {
        for (final Method method : FileSystem.class.getMethods()) {
            for (final OpenMode mode : OpenMode.values()) {
                calls.clear();
                final Object[] arguments = argumentsOf(method, "given", mode);
                method.invoke(new DryRunFileSystem(below), arguments);
                if (READS.contains(method.getName())) {
                    assertEquals(List.of(describe(method, arguments)), calls);
                } else {
                    assertTrue(
                            calls.stream()
                                    .allMatch(
                                            call -> call.matches("exists.*|isDirectory.*|lockShared.*|open.*, READ]")),
                            method.getName() + " made " + calls);
                }
            }
        }
    }
}
