package io.tidemark.tools.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.tidemark.coordination.Await;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs every Java block of the tutorial, the guides and the operations pages on real logs and brokers. The resource
 * {@code guide-examples.txt} has the variables that blocks may use, and the checks of their results.
 */
final class GuideExamplesTest {
    private static final Path DOCS = Path.of("../../docs");
    private static final Path SCRIPTS = Path.of("src/test/resources/guide-examples.txt");
    private static final String COMMON = "every block";

    /** Longer than a script waits, so that a failed check is not reported as a hang. */
    private static final Duration DEADLINE = Await.DEADLINE.multipliedBy(2);

    /** Examples mostly wait for brokers and disks, so several run at a time. */
    private final ExecutorService pool = Executors.newFixedThreadPool(4);

    @TempDir
    Path directory;

    private URLClassLoader loader;

    @AfterEach
    void stop() throws IOException {
        pool.shutdownNow();
        if (loader != null) {
            loader.close();
        }
    }

    @TestFactory
    @Tag("slow")
    List<DynamicTest> shouldRunEveryExample() throws IOException {
        List<GuideBlock> blocks = blocks();
        Map<String, GuideScript> scripts = GuideScript.parse(Files.readString(SCRIPTS));
        Set<String> unused = new TreeSet<>(scripts.keySet());
        blocks.forEach(block -> unused.remove(block.key()));
        assertEquals(Set.of(COMMON), unused, "scripts without a block");
        compile(blocks, scripts);

        List<DynamicTest> tests = new ArrayList<>();
        for (GuideBlock block : blocks) {
            if (!scripts.getOrDefault(block.key(), GuideScript.NONE).isRunElsewhere()) {
                Future<?> result = pool.submit(() -> run(block, DEADLINE));
                tests.add(dynamicTest(block.toString(), result::get));
            }
        }
        return tests;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Path.missing();                     | bad.md:5: error
            Optional.empty().orElseThrow();     | bad.md:5 failed: java.util.NoSuchElementException
            class Unused {}                     | bad.md:3 declares types that nothing runs
            String uri = "s3://bucket/orders";  | bad.md:3 would use "s3://bucket/orders"
            String address = "broker7:9092";    | bad.md:3 would use "broker7:9092"
            BrokerConfig.builder().port(9094);  | bad.md:3 would use port(9094)
            """)
    @Tag("slow")
    void shouldReportThePageAndLineOfAWrongExample(String code, String expected) {
        String message = failureOf(code.startsWith("class") ? code : "int first = 1;\n" + code, DEADLINE);

        assertTrue(message.contains(expected), message);
    }

    @Test
    @Tag("slow")
    void shouldReportAnExampleThatHangs() {
        String message = failureOf("new CountDownLatch(1).await();", Duration.ofMillis(100));

        assertTrue(message.matches("(?s)bad.md:[34] failed: .*timed out.*"), message);
    }

    private String failureOf(String code, Duration deadline) {
        List<GuideBlock> blocks = GuideBlock.parse("bad.md", "# Title\n\n```java\n" + code + "\n```\n");
        return assertThrows(AssertionError.class, () -> {
                    compile(blocks, Map.of(COMMON, GuideScript.NONE));
                    run(blocks.get(0), deadline);
                })
                .getMessage();
    }

    private static List<GuideBlock> blocks() throws IOException {
        List<GuideBlock> blocks = new ArrayList<>();
        for (String part : List.of("operations", "guide", "reference", "tutorial.md", "internals/backends.md")) {
            try (Stream<Path> files = Files.walk(DOCS.resolve(part))) {
                for (Path page : files.filter(file -> file.toString().endsWith(".md"))
                        .sorted()
                        .toList()) {
                    String name = DOCS.relativize(page).toString().replace('\\', '/');
                    blocks.addAll(GuideBlock.parse(name, Files.readString(page)));
                }
            }
        }
        return blocks;
    }

    private void compile(List<GuideBlock> blocks, Map<String, GuideScript> scripts) throws IOException {
        Path classes = Files.createDirectory(directory.resolve("classes"));
        new GuideCompiler(scripts, scripts.get(COMMON)).compile(blocks, classes);
        loader = new URLClassLoader(
                new URL[] {classes.toUri().toURL()}, getClass().getClassLoader());
    }

    private void run(GuideBlock block, Duration deadline) {
        try {
            Path root = Files.createDirectory(directory.resolve(block.className()));
            var constructor = loader.loadClass(block.className())
                    .asSubclass(GuideContext.class)
                    .getConstructor(Path.class);
            assertTimeoutPreemptively(deadline, () -> {
                try (GuideContext example = constructor.newInstance(root)) {
                    example.run();
                }
            });
        } catch (Exception | AssertionError e) {
            throw new AssertionError(block.page() + ":" + lineOf(e, block) + " failed: " + e, e);
        }
    }

    /** Returns the line that threw or hung. The code of a script counts as the first line or the closing fence. */
    private static int lineOf(Throwable failure, GuideBlock block) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            for (StackTraceElement frame : cause.getStackTrace()) {
                if (("/" + block.page()).endsWith("/" + frame.getFileName())) {
                    return Math.max(block.line(), frame.getLineNumber());
                }
            }
        }
        return block.line();
    }
}
