package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tidemark.client.Client;
import io.tidemark.coordination.fixture.Processes;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tidemark works with a host's Agrona 1.x, Commons IO 2.6 and ZooKeeper 3.8. The build copies their jars. */
@Tag("slow")
class OldDependenciesTest {
    private static final Pattern REPLACED_JAR =
            Pattern.compile("(agrona|commons-io|zookeeper|zookeeper-jute)-\\d.*\\.jar");
    private static final Pattern REPLACED_TYPE =
            Pattern.compile("org\\.(agrona|apache\\.commons\\.io|apache\\.zookeeper|apache\\.jute)\\..*");

    /** Runs in a JVM with the old jars and without flags. */
    static final class Host {
        private Host() {}

        public static void main(String[] args) throws Exception {
            assertTrue(org.apache.zookeeper.Version.getVersion().startsWith("3.8."));
            assertFalse(Object.class.getModule().isExported("jdk.internal.misc", Host.class.getModule()));
            int count = 1;
            for (int run = 0; run < 2; run++) {
                try (SampleCluster cluster = new SampleCluster(Path.of(args[0]), true)) {
                    Client client = cluster.start();
                    if (run == 0) {
                        SampleCluster.createTopics(client);
                    }
                    SampleCluster.awaitFullIsr(client);
                    count += SampleCluster.produce(client);
                    assertEquals(count, SampleCluster.records(client, count).size());
                }
            }
            new ReleasedMessagesTest().shouldDecodeEveryMessage();
        }
    }

    @Test
    @Tag("long")
    void shouldRunAndRestartAClusterWithoutJvmFlags(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output.txt");
        ProcessBuilder builder = Processes.java(
                List.of(
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classPath().stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator))),
                Host.class.getName(),
                directory.toString());
        builder.environment().keySet().removeAll(Set.of("JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS"));
        Process host = builder.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertTrue(host.waitFor(3, TimeUnit.MINUTES) && host.exitValue() == 0, Files.readString(output));
        } finally {
            host.destroyForcibly().waitFor();
        }
    }

    /** Covers the calls on paths that the cluster above does not take. */
    @Test
    void shouldUseOnlyMembersThatTheOldVersionsHave() throws Exception {
        List<URL> urls = new ArrayList<>();
        for (Path entry : classPath()) {
            urls.add(entry.toUri().toURL());
        }
        JavaClasses library = new ClassFileImporter()
                .withImportOption(ClassFiles.mentioning(
                        List.of("org.agrona", "org.apache.commons.io", "org.apache.zookeeper", "org.apache.jute"),
                        "/test-classes/",
                        "-tests.jar",
                        "/io/tidemark/tools/",
                        "/shaded/"))
                .importPackages("io.tidemark");
        Set<String> missing = new TreeSet<>();
        try (URLClassLoader old = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            for (JavaClass type : library) {
                for (JavaAccess<?> access : type.getAccessesFromSelf()) {
                    AccessTarget target = access.getTarget();
                    JavaClass declarer =
                            target.resolveMember().map(JavaMember::getOwner).orElse(target.getOwner());
                    if (REPLACED_TYPE.matcher(declarer.getName()).matches()
                            && !has(old.loadClass(target.getOwner().getName()), target)) {
                        missing.add(type.getSimpleName() + " uses " + target.getFullName());
                    }
                }
            }
        }
        // That class checks for the method before it calls it.
        assertEquals(Set.of("EventZxid uses org.apache.zookeeper.WatchedEvent.getZxid()"), missing);
    }

    private static boolean has(Class<?> type, AccessTarget target) {
        boolean declared;
        if (target instanceof AccessTarget.CodeUnitAccessTarget call) {
            List<String> parameters =
                    call.getRawParameterTypes().stream().map(JavaClass::getName).toList();
            Predicate<Executable> sameParameters = candidate -> Stream.of(candidate.getParameterTypes())
                    .map(Class::getName)
                    .toList()
                    .equals(parameters);
            if (call.getName().equals("<init>")) {
                return Stream.of(type.getDeclaredConstructors()).anyMatch(sameParameters);
            }
            declared = Stream.of(type.getDeclaredMethods())
                    .filter(method -> method.getName().equals(call.getName()))
                    .filter(method -> method.getReturnType()
                            .getName()
                            .equals(call.getRawReturnType().getName()))
                    .anyMatch(sameParameters);
        } else {
            declared = Stream.of(type.getDeclaredFields())
                    .anyMatch(field -> field.getName().equals(target.getName()));
        }
        return declared
                || Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                        .anyMatch(parent -> has(parent, target));
    }

    private static List<Path> classPath() throws IOException {
        try (Stream<Path> old = Files.list(Path.of("target/old-dependencies"))) {
            return Stream.concat(
                            old,
                            Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, 0))
                                    .map(Path::of)
                                    .filter(entry -> !REPLACED_JAR
                                            .matcher(entry.toFile().getName())
                                            .matches()))
                    .toList();
        }
    }
}
