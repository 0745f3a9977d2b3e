package io.tidemark.tools.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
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
    @TempDir
    Path directory;

    private GuideRunner runner;

    @BeforeEach
    void start() throws IOException {
        runner = new GuideRunner(directory);
    }

    @AfterEach
    void stop() throws IOException {
        runner.close();
    }

    @TestFactory
    @Tag("slow")
    List<DynamicTest> shouldRunEveryExample() throws IOException {
        GuidePages pages = GuidePages.read(Path.of("../.."), "docs/internals/backends.md");
        Set<String> unused = new TreeSet<>(pages.scripts().keySet());
        pages.blocks().forEach(block -> unused.remove(block.key()));
        assertEquals(Set.of(GuidePages.COMMON), unused, "scripts without a block");
        compile(pages);

        return runner.start(pages, pages.blocks());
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
        String message = failureOf(code.startsWith("class") ? code : "int first = 1;\n" + code, GuideRunner.DEADLINE);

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
                    compile(new GuidePages(blocks, Map.of()));
                    runner.run(blocks.get(0), deadline);
                })
                .getMessage();
    }

    /** An example must not use a deprecated method either. */
    private void compile(GuidePages pages) throws IOException {
        new GuideCompiler(pages)
                .compile(pages.blocks(), runner.classes(), List.of("-Xlint:deprecation,unchecked", "-Werror"));
    }
}
