package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests on a real file system, each in a child JVM that must not crash. */
@Tag("slow")
class RealDiskTest {
    private static final String SEED = "tidemark.disk.seed";
    /** The number of logs to create and delete; ST-19 calls for 2000. */
    private static final String CYCLES = "tidemark.disk.cycles";
    /** Life cycles of each log during reads; ST-17 calls for five minutes of them. */
    private static final String ROUNDS = "tidemark.disk.rounds";

    private final long seed = Long.getLong(SEED, 20_261_201L);

    // This tests the page cache, so a real disk would only add time.
    @TempDir(factory = MemoryDisk.class)
    Path root;

    private ForkedJvm start(String what, Path directory, String... more) throws IOException {
        final List<String> arguments = new ArrayList<>(List.of(what, directory.toString()));
        arguments.addAll(List.of(more));
        return ForkedJvm.start(root, RealDiskMain.class, arguments);
    }

    /** Mounts a 12 MiB disk on a directory, visible only to the command that follows these arguments. */
    private static List<String> onSmallDisk(Path mount, String... unshare) {
        final List<String> words = new ArrayList<>(List.of(unshare));
        words.addAll(List.of(
                "bash",
                "-c",
                "mount -t tmpfs -o size=12m,nr_inodes=1000 tmpfs \"$0\" && exec \"$@\"",
                mount.toString()));
        // Error messages are in German where that translation is installed.
        words.addAll(List.of("env", "LC_ALL=C.UTF-8", "LANGUAGE=de"));
        return words;
    }

    /** The output of a command that failed; empty when it did not. */
    private static String problemOf(List<String> command) throws IOException, InterruptedException {
        final Process process =
                new ProcessBuilder(command).redirectErrorStream(true).start();
        final String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return process.waitFor() == 0 ? "" : "exit code " + process.exitValue() + ": " + text.strip();
    }

    // ST-16: a full disk rejects appends with an exception, reads continue, and appends resume once there is space.
    @Test
    void shouldSurviveAFullDisk() throws IOException, InterruptedException {
        final Path mount = Files.createDirectory(root.resolve("small"));
        final List<String> before = mountOrSkip(mount);
        try (ForkedJvm jvm = ForkedJvm.start(before, root, RealDiskMain.class, List.of("full", mount.toString()))) {
            final String text = jvm.awaitSuccess();
            assertTrue(text.contains("rejected at offset="), text);
            assertTrue(text.contains("no space left"), text);
            assertTrue(text.endsWith("done\n"), text);
        }
    }

    @Test
    @Tag("long")
    void shouldConsumeOnADiskThatAnotherProgramFills() throws IOException, InterruptedException {
        final Path mount = Files.createDirectory(root.resolve("small"));
        try (ForkedJvm jvm = ForkedJvm.start(mountOrSkip(mount), root, FullDiskMain.class, List.of(mount.toString()))) {
            assertTrue(jvm.awaitSuccess().endsWith("done\n"), jvm::output);
        }
    }

    private static List<String> mountOrSkip(Path mount) throws IOException, InterruptedException {
        // Mounting needs root only if user namespaces are disabled.
        List<String> before = onSmallDisk(mount, "unshare", "--map-root-user", "--mount");
        if (!problemOf(with(before, "true")).isEmpty()) {
            before = onSmallDisk(mount, "unshare", "--mount");
        }
        final String rejected = problemOf(with(before, "true"));
        if (!rejected.isEmpty()) {
            System.err.println("NOT RUN: RealDiskTest on a full disk: mounting a tmpfs is not permitted here ("
                    + rejected + "); run the tests as root to have it");
        }
        assumeTrue(rejected.isEmpty(), "mounting a tmpfs is not permitted: " + rejected);
        return before;
    }

    private static List<String> with(List<String> before, String command) {
        final List<String> words = new ArrayList<>(before);
        words.add(command);
        return words;
    }

    // ST-16 where nothing can be mounted: the file size is limited to 600 KiB.
    @Test
    void shouldSurviveALimitOnFiles() throws IOException, InterruptedException {
        final List<String> limited = List.of("bash", "-c", "ulimit -f 600; exec \"$0\" \"$@\"");
        try (ForkedJvm jvm = ForkedJvm.start(limited, root, RealDiskMain.class, List.of("limit", root.toString()))) {
            final String text = jvm.awaitSuccess();
            assertTrue(text.contains("rejected at offset="), text);
            assertTrue(text.endsWith("done\n"), text);
        }
    }

    // D-12, D-04: after an external truncation, readers, scrubber and appender get an exception that names the log,
    // and the next open detects the corruption or the shorter log.
    // Compiled code continues after a fault, and the JVM throws later.
    @ParameterizedTest
    @ValueSource(strings = {"-Xmixed", "-Xcomp -XX:TieredStopAtLevel=1"})
    @Tag("both-modes")
    @Sampled
    void shouldSurviveExternalTruncation(String options) throws IOException, InterruptedException {
        final List<String> before = List.of("env", "JDK_JAVA_OPTIONS=" + options);
        try (ForkedJvm jvm = ForkedJvm.start(before, root, RealDiskMain.class, List.of("cut", root.toString()))) {
            final String text = jvm.awaitSuccess();
            for (final String who : List.of(
                    "running reader",
                    "running summing reader",
                    "scrubber",
                    "reader",
                    "summing reader",
                    "appender",
                    "opening",
                    "reader of copies",
                    "handler")) {
                assertTrue(text.contains("\n" + who + " got: ") || text.startsWith(who + " got: "), text);
            }
            assertTrue(text.endsWith("done\n"), text);
        }
    }

    // ST-17, D-12: leases outlive truncation, retention, deletion and closing.
    @Test
    void shouldKeepLeasedBytesWhateverHappensToTheLog() throws IOException, InterruptedException {
        final String rounds = System.getProperty(ROUNDS, Boolean.getBoolean("tidemark.long") ? "100" : "2");
        System.err.println("seed=" + seed + "; replay with -D" + SEED + "=" + seed + " -D" + ROUNDS + "=" + rounds);
        try (ForkedJvm jvm = start("unmap", root, Long.toString(seed), rounds)) {
            assertTrue(jvm.awaitSuccess().endsWith("done\n"), jvm::output);
        }
    }

    // D-12: closing a shared or owned log during appends fails those appends without crashing the JVM.
    @Test
    void shouldCloseALogThatThreadsAppendTo() throws IOException, InterruptedException {
        try (ForkedJvm jvm = start(
                "close",
                root,
                System.getProperty("tidemark.disk.closes", Boolean.getBoolean("tidemark.long") ? "150" : "10"))) {
            assertTrue(jvm.awaitSuccess().endsWith("done\n"), jvm::output);
        }
    }

    // ST-18, ST-19, D-12: descriptors, mappings, threads, memory and disk space of deleted logs are released.
    @Test
    @Tag("long")
    void shouldReleaseDescriptorsAndMappings() throws IOException, InterruptedException {
        try (ForkedJvm jvm = start(
                "leak",
                root,
                Integer.toString(Integer.getInteger(CYCLES, Boolean.getBoolean("tidemark.long") ? 2000 : 100)))) {
            assertTrue(jvm.awaitSuccess().endsWith("done\n"), jvm::output);
        }
    }

    // F01: a killed process loses nothing that it appended, however often it is killed.
    @Test
    void shouldLoseNothingWhenKilledUnderLoad() throws IOException, InterruptedException {
        System.err.println("seed=" + seed + "; replay with -D" + SEED + "=" + seed);
        final SplittableRandom random = new SplittableRandom(seed);
        final Path data = root.resolve("data");
        for (int round = 0; round < 3; round++) {
            final long least = loadUntilKilled(data, random);
            try (Log log = Log.openSingleWriter(data, RealDiskMain.loadConfig())) {
                RealDiskMain.verify(log);
                final long end = log.logEndOffset();
                assertTrue(end >= least, "round=" + round + ", logEndOffset=" + end + ", appended=" + least);
                // The second opening follows a clean stop and sees the same.
            }
            try (Log log = Log.openSingleWriter(data, RealDiskMain.loadConfig())) {
                assertTrue(!log.recoveryReport().scanned());
                RealDiskMain.verify(log);
            }
        }
    }

    /** Returns the least end that the log must have. */
    private long loadUntilKilled(Path data, SplittableRandom random) throws IOException, InterruptedException {
        try (ForkedJvm jvm = start("load", data, Long.toString(random.nextLong()))) {
            final int lines = 40 + random.nextInt(200);
            long least = 0;
            for (int i = 0; i < lines; i++) {
                least = leastAfter(jvm.readLine(), jvm);
            }
            jvm.kill();
            for (String line = jvm.readLine(); line != null; line = jvm.readLine()) {
                if (line.matches("(appended|truncating) \\d+")) {
                    least = leastAfter(line, jvm);
                }
            }
            return least;
        }
    }

    private static long leastAfter(@Nullable String line, ForkedJvm jvm) {
        if (line == null || !line.matches("(appended|truncating) \\d+")) {
            throw new AssertionError(line + "\n" + jvm.output());
        }
        return Long.parseLong(line.substring(line.indexOf(' ') + 1));
    }
}
