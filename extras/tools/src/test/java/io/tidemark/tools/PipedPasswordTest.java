package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.coordination.fixture.Processes;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command in a JVM of its own, whose standard input is a real pipe. */
@Tag("slow")
class PipedPasswordTest {
    @TempDir
    Path root = Path.of("");

    @Test
    void shouldReadAPasswordFromAPipe() throws Exception {
        Process process =
                start("user", "add", "billing", "--file", root.resolve("users").toString());
        process.getOutputStream().write("s3cret\n".getBytes(StandardCharsets.UTF_8));
        assertEquals("added user billing\n", output(process));
        assertEquals(0, process.waitFor());
    }

    private static String output(Process process) throws Exception {
        process.getOutputStream().close();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static Process start(String... args) throws Exception {
        List<String> command =
                Processes.java(List.of(), "io.tidemark.tools.Tidemark").command();
        command.addAll(List.of(args));
        return new ProcessBuilder(command).redirectErrorStream(true).start();
    }
}
