package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.fixture.Processes;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Compression;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code log verify} in a JVM that cannot open compressed batches: one finding says so, the rest is checked. */
@Tag("slow")
@Tag("long")
class MissingCodecTest {
    @TempDir
    Path root = Path.of("");

    @BeforeEach
    void writeCompressedBatches() {
        BatchBuilder builder = new BatchBuilder(4096).compression(Compression.ZSTD);
        builder.append(1, null, "text ".repeat(100).getBytes(UTF_8));
        try (Log log = Log.openSingleWriter(root, LogConfig.defaults())) {
            for (int i = 0; i < 3; i++) {
                log.append(builder);
            }
        }
    }

    @Test
    void shouldNameTheLibrary() throws Exception {
        String classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.contains("zstd"))
                .collect(Collectors.joining(File.pathSeparator));
        assertOnlyFinding("artifact=com.github.luben:zstd-jni", "-cp", classPath);
    }

    private void assertOnlyFinding(String text, String... options) throws IOException, InterruptedException {
        ProcessBuilder java =
                Processes.java(List.of(options), "io.tidemark.tools.Tidemark", "log", "verify", root.toString());
        Process process = java.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(1, process.waitFor(), output);
        List<String> findings =
                output.lines().filter(line -> line.startsWith("file=")).toList();
        assertEquals(1, findings.size(), output);
        assertTrue(findings.get(0).contains("all other zstd batches are not checked: "), output);
        assertTrue(findings.get(0).contains(text), output);
    }
}
