package io.tidemark.tools.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.tidemark.testing.NewestRelease;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compiles and runs the Java blocks of the newest release's README and manual against today's code, with that release's
 * scripts. A block that today's pages still have, with the same script and types, is left to {@link GuideExamplesTest}
 * or {@code ReadmeIT}. With {@code --long}, those run here too.
 */
final class ReleasedExamplesTest {
    private static final Path ROOT = Path.of("../..");
    private static final String README = "README.md";
    private static final String DIR = "== every block\nPath dir = file(\"dir\");";
    private static final GuidePages NO_PAGES = pages("");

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
    List<DynamicTest> shouldRunEveryExampleThatHasNoUpgradeStep() throws IOException {
        NewestRelease release = NewestRelease.in(ROOT);
        GuidePages released;
        try (FileSystem archive = FileSystems.newFileSystem(release.examples())) {
            released = GuidePages.read(archive.getPath("/"), README);
        }
        assertTrue(released.blocks().stream().anyMatch(block -> block.page().equals(README)));
        GuidePages today = Boolean.getBoolean("tidemark.long") ? NO_PAGES : GuidePages.read(ROOT, README);

        return check(released, today, release.breaks());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Client.removed();                 | page.md:2: error
            Optional.empty().orElseThrow();   | page.md:2 failed
            """)
    @Tag("slow")
    void shouldFailOnABrokenExampleUnlessItHasAStep(String code, String expected) throws Throwable {
        GuidePages released = pages("", code);

        String message = assertThrows(
                        AssertionError.class, () -> runAll(check(released, NO_PAGES, Set.of("page.md:9"))))
                .getMessage();

        assertTrue(message.contains(expected) && message.contains(NewestRelease.ADVICE), message);
        assertEquals(List.of(), check(released, NO_PAGES, Set.of("page.md:1")));
    }

    @Test
    @Tag("slow")
    void shouldRunAnExampleWithTheTypesOfOtherBlocks() throws Throwable {
        String type = "class Price { public static void main(String[] args) {} }";

        // The constructor of Date is deprecated, which does not break a program.
        List<DynamicTest> tests =
                check(pages(DIR, type, "process(new Price(), new Date(70, 0, 1));"), pages(DIR, type), Set.of());

        assertEquals(1, tests.size());
        runAll(tests);
    }

    @Test
    void shouldSkipOnlyWhatTodaysPagesRunInTheSameWay() {
        String type = "class Price { static int cents = 1; public static void main(String[] args) {} }";
        String use = "process(Price.cents);";
        GuidePages released = pages("", type, use);

        assertEquals(
                "[]",
                changed(released, pages("", "process(2);", use + " // moved", type))
                        .toString());
        assertEquals(
                "[page.md:4]", changed(released, pages("", type, "process(2);")).toString());
        assertEquals(
                "[page.md:4]",
                changed(released, pages("== page.md# 2\nprocess(2);", type, use))
                        .toString());
        assertEquals(
                "[page.md:1, page.md:4]",
                changed(released, pages("", type.replace('1', '2'), use)).toString());
    }

    private List<DynamicTest> check(GuidePages released, GuidePages today, Set<String> breaks) throws IOException {
        List<GuideBlock> blocks = new ArrayList<>(changed(released, today));
        blocks.removeIf(block -> breaks.contains(block.toString()));
        if (blocks.isEmpty()) {
            return List.of();
        }
        try {
            new GuideCompiler(released).compile(blocks, runner.classes(), List.of());
        } catch (AssertionError e) {
            throw withAdvice(e);
        }
        return runner.start(released, blocks).stream()
                .map(test -> dynamicTest(test.getDisplayName(), advising(test.getExecutable())))
                .toList();
    }

    private static List<GuideBlock> changed(GuidePages released, GuidePages today) {
        Set<Set<String>> programs =
                today.blocks().stream().map(new GuideCompiler(today)::program).collect(Collectors.toSet());
        GuideCompiler compiler = new GuideCompiler(released);
        return released.blocks().stream()
                .filter(block -> !programs.contains(compiler.program(block)))
                .toList();
    }

    private static Executable advising(Executable example) {
        return () -> {
            try {
                example.execute();
            } catch (ExecutionException e) {
                throw withAdvice(e.getCause());
            }
        };
    }

    private static AssertionError withAdvice(Throwable failure) {
        return new AssertionError(NewestRelease.ADVICE + ": " + failure.getMessage(), failure);
    }

    private static void runAll(List<DynamicTest> tests) throws Throwable {
        for (DynamicTest test : tests) {
            test.getExecutable().execute();
        }
    }

    /** Returns one page, whose blocks of one line each start at the lines 1, 4 and so on. */
    private static GuidePages pages(String scripts, String... blocks) {
        String page = Arrays.stream(blocks)
                .map(code -> "```java\n" + code + "\n```\n")
                .collect(Collectors.joining());
        return new GuidePages(GuideBlock.parse("page.md", page), GuideScript.parse(scripts));
    }
}
