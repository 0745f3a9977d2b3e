package io.tidemark.tools.manual;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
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
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.DynamicTest;

/** Runs the classes that {@link GuideCompiler} has written, each in a directory of its own. */
final class GuideRunner implements AutoCloseable {
    /** Longer than a script waits, so that a failed check is not reported as a hang. */
    static final Duration DEADLINE = Await.DEADLINE.multipliedBy(2);

    /** Examples mostly wait for brokers and disks, so several run at a time. */
    private final ExecutorService pool = Executors.newFixedThreadPool(4);

    private final Path directory;
    private final URLClassLoader loader;

    GuideRunner(Path directory) throws IOException {
        this.directory = directory;
        Files.createDirectory(classes());
        loader = new URLClassLoader(
                new URL[] {classes().toUri().toURL()}, getClass().getClassLoader());
    }

    /** Returns the directory for the compiler's output. */
    Path classes() {
        return directory.resolve("classes");
    }

    /** Starts the blocks that no other test runs, and returns a test that waits for each. */
    List<DynamicTest> start(GuidePages pages, List<GuideBlock> blocks) {
        List<DynamicTest> tests = new ArrayList<>();
        for (GuideBlock block : blocks) {
            if (!pages.script(block).isRunElsewhere()) {
                Future<?> result = pool.submit(() -> run(block, DEADLINE));
                tests.add(dynamicTest(block.toString(), result::get));
            }
        }
        return tests;
    }

    void run(GuideBlock block, Duration deadline) {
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

    @Override
    public void close() throws IOException {
        pool.shutdownNow();
        loader.close();
    }
}
