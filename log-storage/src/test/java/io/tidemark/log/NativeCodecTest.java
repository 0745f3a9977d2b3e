package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The codecs in a JVM that has their libraries, but cannot load native code from them. */
@Tag("slow")
class NativeCodecTest {
    private static final List<Compression> CODECS = List.of(Compression.SNAPPY, Compression.ZSTD, Compression.LZ4);

    @TempDir
    Path root = Path.of("");

    /** Reads and then writes with each codec, so that the write is the second use of its library. */
    static final class ReadAndWrite {
        private ReadAndWrite() {}

        public static void main(String[] arguments) {
            for (final Compression codec : CODECS) {
                try (Log log = Log.openSingleWriter(Path.of(arguments[0], codec.label()), Unflushed.CONFIG)) {
                    report(() -> log.read(0, 1));
                    report(() -> append(log, codec));
                }
            }
        }

        private static void report(Runnable use) {
            try {
                use.run();
                System.out.println("works");
            } catch (final MissingCodecException e) {
                System.out.println(e.getMessage());
            }
        }
    }

    private static void append(Log log, Compression codec) {
        final BatchBuilder builder = new BatchBuilder(10_000).compression(codec);
        builder.append(1, null, new byte[5000]);
        log.append(builder);
    }

    @BeforeEach
    void writeLogs() {
        for (final Compression codec : CODECS) {
            try (Log log = Log.openSingleWriter(root.resolve(codec.label()), Unflushed.CONFIG)) {
                append(log, codec);
            }
        }
    }

    /** Returns two lines for each codec. */
    private List<String> run(String... options) throws IOException, InterruptedException {
        final ProcessBuilder java = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1");
        java.command().addAll(List.of(options));
        java.command()
                .addAll(List.of(
                        "-cp", System.getProperty("java.class.path"), ReadAndWrite.class.getName(), root.toString()));
        final Path errors = root.resolve("errors");
        final Process process = java.redirectError(errors.toFile()).start();
        final String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, process.waitFor(), output + Files.readString(errors));
        return output.lines().toList();
    }

    private static void assertOnlyLz4Works(List<String> lines, String cause) {
        assertEquals(List.of("works", "works"), lines.subList(4, lines.size()));
        lines.subList(0, 4).forEach(line -> assertTrue(line.contains(cause), line));
    }

    @Test
    void shouldNameTheDirectoryAndThePropertiesThatReplaceIt() throws IOException, InterruptedException {
        final Path file = Files.createFile(root.resolve("file"));
        final String unusable = "-Djava.io.tmpdir=" + file;
        final List<String> lines = run(unusable);
        assertOnlyLz4Works(lines, "a temporary directory that is not writable");
        assertOnlyLz4Works(lines, "directory=" + file);

        final List<String> remedied = run(unusable, optionIn(lines.get(1)), optionIn(lines.get(3)));
        assertEquals(List.of("works"), remedied.stream().distinct().toList());
    }

    private String optionIn(String message) {
        return message.substring(message.lastIndexOf(" -D") + 1, message.lastIndexOf("DIR,")) + root;
    }

    @Test
    void shouldNameAnUnsupportedPlatform() throws IOException, InterruptedException {
        assertOnlyLz4Works(run("-Dos.arch=vax"), "does not load on this platform");
    }

    @ParameterizedTest
    @CsvSource({"ro, is not writable", "noexec, is mounted noexec", "size=64k, is full"})
    @Tag("long")
    void shouldNameTheFaultOfAMount(String option, String cause) throws IOException, InterruptedException {
        final String mount = Files.createDirectory(root.resolve("mount")).toString();
        assumeTrue(succeeds("mount", "-t", "tmpfs", "-o", option, "tmpfs", mount), "cannot mount a file system");
        try {
            assertOnlyLz4Works(run("-Djava.io.tmpdir=" + mount), cause);
        } finally {
            assertTrue(succeeds("umount", mount));
        }
    }

    private static boolean succeeds(String... command) throws InterruptedException {
        try {
            return new ProcessBuilder(command).start().waitFor() == 0;
        } catch (final IOException noSuchCommand) {
            return false;
        }
    }
}
