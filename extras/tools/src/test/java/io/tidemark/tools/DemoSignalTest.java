package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.TestDeadline;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A signalled demo leaves no processes and, except after SIGKILL, no directories. */
@Timeout(300)
@Tag("slow")
class DemoSignalTest {
    /** The demo, its ZooKeeper server and its broker start one after another. */
    private static final Duration TIMEOUT = TestDeadline.DEADLINE;

    @TempDir
    Path root = Path.of("");

    private @Nullable ChildProcess demo;
    private List<ProcessHandle> children = List.of();

    @AfterEach
    void killAll() {
        if (demo != null) {
            demo.kill();
        }
        children.forEach(ProcessHandle::destroyForcibly);
    }

    // Interrupts the demo while it is sending and has child processes.
    @Test
    @Tag("long")
    void shouldLeaveNothingAfterCtrlC() throws Exception {
        ChildProcess running = startDemo();

        // A script's background job inherits an ignored SIGINT. SIGTERM runs the same shutdown hook.
        String signal = ignoresSigint() ? "-TERM" : "-INT";
        int exitCode = new ProcessBuilder("kill", signal, Long.toString(running.pid()))
                .start()
                .waitFor();

        assertEquals(0, exitCode);
        assertTrue(running.awaitEnd(TIMEOUT), running::tail);
        assertFalse(running.tail().contains("result: OK"), "the signal must end the demo early");
        assertChildrenEnd();
        assertEquals(List.of(), entries(root.resolve("tmp")), "directories must be removed");
    }

    // SIGKILL prevents cleanup, but the children detect their parent's exit.
    @Test
    @Tag("long")
    void shouldLeaveNoProcessAfterItsOwnSigkill() {
        ChildProcess running = startDemo();

        running.kill();

        assertTrue(running.awaitEnd(TIMEOUT), running::tail);
        assertChildrenEnd();
    }

    private static boolean ignoresSigint() throws IOException, InterruptedException {
        return new ProcessBuilder("sh", "-c", "kill -INT $$").start().waitFor() == 0;
    }

    private ChildProcess startDemo() {
        Path tmp = root.resolve("tmp");
        tmp.toFile().mkdirs();
        ChildProcess started = ChildProcess.start(new ChildProcess.Command(
                "demo",
                Tidemark.class,
                List.of("-Xmx256m", "-Djava.io.tmpdir=" + tmp),
                List.of("demo", "--brokers", "1", "--records", "5000000", "--kill", "none"),
                root.resolve("demo.log")));
        demo = started;
        started.awaitLine("acknowledged", TIMEOUT);
        children = ProcessHandle.of(started.pid()).orElseThrow().descendants().toList();
        assertEquals(2, children.size(), "a broker and a ZooKeeper server");
        return started;
    }

    private void assertChildrenEnd() {
        Machine.await(
                "the end of the children",
                TIMEOUT,
                () -> children.stream().noneMatch(ProcessHandle::isAlive),
                () -> children.stream().filter(ProcessHandle::isAlive).toList().toString());
    }

    private static List<Path> entries(Path directory) throws IOException {
        try (Stream<Path> found = Files.list(directory)) {
            return found.filter(path -> !path.getFileName().toString().startsWith("hsperfdata"))
                    .toList();
        }
    }
}
