package io.tidemark.examples;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.testing.NewestRelease;
import io.tidemark.testing.OptionalProgram;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** The newest release's programs in this module, and the Spring code of its guides, work with today's libraries. */
@Tag("slow")
final class ReleasedProgramsTest {
    private static final Path ROOT = Path.of("..");
    private static final String SOURCES = "examples/src/main/java/io/tidemark/examples/";
    private static final String LOGGING = "examples/src/main/resources/logback.xml";
    private static final String SPRING_PAGE = "docs/guide/spring-boot.md";
    private static final List<String> PROGRAMS = List.of(
            "WorkQueue", "EventStore", "ReplicatedMap", "LogRescue", "InventoryRun", "orders/Shop", "billing/Billing");

    /** A block that needs Spring names its file after the language. */
    private static final Pattern SPRING_BLOCK = Pattern.compile("(?s)```java \\w+\\.java\n(.*?)```");

    private static final Pattern PROPERTIES_BLOCK = Pattern.compile("(?s)```properties\n(.*?)```");

    private static final String IMPORTS = """
            import com.fasterxml.jackson.annotation.*;
            import io.tidemark.backup.*;
            import io.tidemark.client.*;
            import io.tidemark.spring.*;
            import io.tidemark.statemachine.*;
            import java.time.*;
            import java.util.*;
            import java.util.concurrent.*;
            import java.util.function.Consumer;
            import org.springframework.context.annotation.*;
            import org.springframework.stereotype.*;
            """.replace('\n', ' ');

    /** The texts in the release's archive, by their paths. */
    private final Map<String, String> released = new TreeMap<>();

    private NewestRelease release;

    @TempDir
    Path directory;

    @BeforeEach
    void readRelease() throws IOException {
        release = NewestRelease.in(ROOT);
        try (FileSystem archive = FileSystems.newFileSystem(release.examples());
                Stream<Path> files = Files.walk(archive.getPath("/"))) {
            files.filter(Files::isRegularFile)
                    .forEach(file -> released.put(file.toString().substring(1), read(file)));
        }
    }

    /** Without {@code --long}, a program whose sources are still today's is left to the other tests of this module. */
    @TestFactory
    List<DynamicTest> shouldRunEveryProgramThatHasNoUpgradeStep() {
        List<DynamicTest> tests = new ArrayList<>();
        for (String program : PROGRAMS) {
            List<String> sources = sourcesOf(program);
            boolean isDue =
                    Boolean.getBoolean("tidemark.long") || !sources.stream().allMatch(this::isUnchanged);
            if (isDue && sources.stream().noneMatch(release.breaks()::contains)) {
                tests.add(dynamicTest(program, () -> assertRuns(program, sources)));
            }
        }
        return tests;
    }

    @Test
    void shouldCompileTheSpringBlocksAndRunTheFirstApplication() throws IOException, InterruptedException {
        Map<String, String> blocks = springBlocks();
        assertFalse(blocks.isEmpty());
        compile(directory, blocks);
        if (!blocks.containsKey("Application.java")) {
            return;
        }
        String properties = PROPERTIES_BLOCK
                .matcher(released.get(SPRING_PAGE))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
        Files.writeString(directory.resolve("application.properties"), properties);

        Process application = start(directory, "com.example.Application");
        try {
            await("a bill or an exit", () -> output(directory).contains("billed ") || !application.isAlive());
            assertTrue(
                    output(directory).contains("billed Order[id=a-1, cents=250]"),
                    () -> NewestRelease.ADVICE + ": " + output(directory));
        } finally {
            application.destroyForcibly().waitFor();
        }
    }

    /** Returns a source file for each block without an upgrade step, unless the block is part of a program. */
    private Map<String, String> springBlocks() {
        Map<String, String> sources = new TreeMap<>();
        released.forEach((page, text) -> {
            for (MatchResult block : SPRING_BLOCK.matcher(text).results().toList()) {
                int fence = (int) text.substring(0, block.start()).lines().count() + 1;
                String name = page.replaceFirst("^docs/", "") + ":" + fence;
                String code = block.group(1);
                if (release.breaks().contains(name)
                        || sourceFiles().anyMatch(file -> released.get(file).contains(code))) {
                    continue;
                }
                String type = name.replaceAll("\\W", "_");
                if (code.startsWith("package ")) {
                    sources.put("Application.java", code);
                } else {
                    sources.put(type + ".java", IMPORTS + "class " + type + " {" + "\n".repeat(fence) + code + "}");
                }
            }
        });
        return sources;
    }

    private Stream<String> sourceFiles() {
        return released.keySet().stream().filter(file -> file.startsWith(SOURCES));
    }

    /** Returns the program's file, and those of all classes that it names directly or through others. */
    private List<String> sourcesOf(String program) {
        List<String> sources = new ArrayList<>(List.of(SOURCES + program + ".java"));
        for (int i = 0; i < sources.size(); i++) {
            List<String> words = List.of(released.get(sources.get(i)).split("\\W+", -1));
            sources.addAll(sourceFiles()
                    .filter(file -> !sources.contains(file) && words.contains(file.replaceAll(".*/|\\.java", "")))
                    .toList());
        }
        return sources;
    }

    private boolean isUnchanged(String file) {
        return Files.exists(ROOT.resolve(file)) && read(ROOT.resolve(file)).equals(released.get(file));
    }

    private void assertRuns(String program, Collection<String> sources) throws IOException, InterruptedException {
        if (released.get(SOURCES + program + ".java").contains("LocalPostgres")) {
            OptionalProgram.require(
                    LocalPostgres.program().map(Path::toString).orElse("postgres"), LocalPostgres.ADVICE);
        }
        Path home = Files.createDirectories(directory.resolve(program));
        compile(home, sources.stream().collect(Collectors.toMap(file -> file, released::get)));

        Process process = start(home, "io.tidemark.examples." + program.replace('/', '.'));
        try {
            assertTrue(
                    process.waitFor(3, TimeUnit.MINUTES) && process.exitValue() == 0,
                    () -> NewestRelease.ADVICE + ": " + output(home));
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().waitFor();
        }
    }

    private static void compile(Path home, Map<String, String> sources) throws IOException {
        List<String> arguments =
                new ArrayList<>(List.of("-proc:none", "-parameters", "-cp", libraries(), "-d", home.toString()));
        for (Map.Entry<String, String> source : sources.entrySet()) {
            Path file = home.resolve(source.getKey());
            Files.createDirectories(file.getParent());
            arguments.add(Files.writeString(file, source.getValue()).toString());
        }
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        int status =
                ToolProvider.getSystemJavaCompiler().run(null, messages, messages, arguments.toArray(String[]::new));
        assertEquals(0, status, () -> NewestRelease.ADVICE + ": " + messages.toString(StandardCharsets.UTF_8));
    }

    private Process start(Path home, String mainClass) throws IOException {
        Files.writeString(home.resolve("logback.xml"), released.get(LOGGING));
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + home,
                        "-cp",
                        home + File.pathSeparator + libraries(),
                        mainClass)
                .directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("output.txt").toFile())
                .start();
    }

    /** Returns the class path without today's examples, which have the same names. */
    private static String libraries() {
        Path target = Path.of("target").toAbsolutePath();
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> !entry.isEmpty() && !Path.of(entry).startsWith(target))
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static String output(Path home) {
        return read(home.resolve("output.txt"));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
