package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.ToolProvider;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the examples in docs/guide/log.md with only this module and Agrona on the class path. */
class LogGuideTest {
    private static final Path PROGRAMS = Path.of("src/it/quickstart");

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"LogQuickstart", "LogCursorExample", "LogSalvageExample"})
    void shouldShowTheProgramThatIsCompiledAndRun(String name) throws IOException {
        final Path program = PROGRAMS.resolve(name + ".java");
        final String guide = Files.readString(Path.of("../docs/guide/log.md"));
        assertTrue(
                guide.contains("```java\n" + Files.readString(program) + "```"),
                "docs/guide/log.md and " + program + " differ: copy the program from one to the other");
    }

    @ParameterizedTest
    @CsvSource({"LogQuickstart, 0 two pears;1 three plums;four figs;", "LogCursorExample, 0 t 9;1 t 11;"})
    void shouldRunTheProgram(String name, String lines) throws IOException, InterruptedException {
        assertEquals(lines.replace(';', '\n'), run(name, ""));
    }

    @Test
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
        final Path program = PROGRAMS.resolve(name + ".java");
        final String classPath = placeOf(Log.class) + ":" + placeOf(DirectBuffer.class);
        final int compiled = ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-cp", classPath, "-d", directory.toString(), program.toString());
        assertEquals(0, compiled);
        final Process process = new ProcessBuilder(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--add-exports",
                        "java.base/jdk.internal.misc=ALL-UNNAMED",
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

    private static Path placeOf(Class<?> type) {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().getPath());
    }
}
