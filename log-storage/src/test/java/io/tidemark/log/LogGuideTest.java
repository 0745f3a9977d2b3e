package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.ToolProvider;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the programs of the log guides with only this module and Agrona on the class path. */
class LogGuideTest {
    private static final List<String> PAGES =
            List.of("log.md", "log-readers.md", "log-failures.md", "local-queue.md", "log-archive.md");

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"LogQuickstart, 0 two pears;1 three plums;four figs;", "LogCursorExample, 0 t 9;1 t 11;"})
    @Tag("slow")
    void shouldRunTheProgram(String name, String lines) throws IOException, InterruptedException {
        assertEquals(lines.replace(';', '\n'), run(name, ""));
    }

    @Test
    @Tag("slow")
    void shouldResumeTheQueueAfterTheDeliveredMessages() throws IOException, InterruptedException {
        final Path queue = directory.resolve("messages");

        assertEquals("sent 0 two pears\n", run("QueueExample", queue.toString()));
        assertEquals("sent 1 two pears\n", run("QueueExample", queue.toString()));
        try (Log log = Log.open(queue)) {
            assertEquals(2, log.logStartOffset());
        }
    }

    @Test
    @Tag("slow")
    void shouldArchiveAndRestoreALog() throws IOException, InterruptedException {
        assertEquals(
                "uploaded up to 1\ntwo pears\n",
                run("LogArchiveExample", directory.resolve("root").toString()));
    }

    @Test
    @Tag("slow")
    void shouldSalvageACorruptLog() throws IOException, InterruptedException {
        final Path log = directory.resolve("corrupt");
        try (Log written = Log.open(log)) {
            List.of("pears", "plums", "figs").forEach(value -> written.append(value.getBytes(StandardCharsets.UTF_8)));
        }
        final Path segment = log.resolve("log-0/00000000000000000000.log");
        final String bytes = Files.readString(segment, StandardCharsets.ISO_8859_1);
        Files.writeString(segment, bytes.replace("plums", "plugs"), StandardCharsets.ISO_8859_1);

        assertEquals(
                "lost offsets: 1\npears\nlost 1, continuing at 2\nfigs\n", run("LogSalvageExample", log.toString()));
    }

    private String run(String name, String argument) throws IOException, InterruptedException {
        final Path program = Files.writeString(directory.resolve(name + ".java"), source(name));
        final String classPath = placeOf(Log.class) + ":" + placeOf(DirectBuffer.class);
        final int compiled = ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-cp", classPath, "-d", directory.toString(), program.toString());
        assertEquals(0, compiled);
        final Process process = new ProcessBuilder(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        directory + ":" + classPath,
                        name,
                        argument))
                .redirectErrorStream(true)
                .start();
        final String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        return output;
    }

    private static String source(String name) throws IOException {
        for (String page : PAGES) {
            for (String block : Files.readString(Path.of("../docs/guide", page)).split("```(java)?\n", -1)) {
                if (block.contains("public class " + name + " ")) {
                    return block;
                }
            }
        }
        throw new AssertionError("no guide has the class " + name);
    }

    private static Path placeOf(Class<?> type) {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().getPath());
    }
}
