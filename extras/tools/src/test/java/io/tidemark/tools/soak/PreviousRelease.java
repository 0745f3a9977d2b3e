package io.tidemark.tools.soak;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import io.tidemark.tools.system.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Builds the previous release from its commit, once per {@code target} directory. */
final class PreviousRelease {
    static final String COMMIT = "98115167";

    /** Names a checkout that is already built, to use instead. */
    private static final String DIRECTORY_PROPERTY = "tidemark.release.directory";

    private static final Path REPOSITORY = Path.of("../..");
    private static final Path LOG = Path.of("target", "release-build.log").toAbsolutePath();

    private PreviousRelease() {}

    /** Returns the jar of the command line, whose manifest names all others. Skips the test without the commit. */
    static Path jar() throws IOException, InterruptedException {
        String built = System.getProperty(DIRECTORY_PROPERTY);
        Path root = built == null ? build() : Path.of(built);
        try (Stream<Path> files = Files.list(root.resolve("extras/tools/target").toAbsolutePath())) {
            return files.filter(
                            file -> file.getFileName().toString().matches("tidemark-tools-[\\d.]+(-SNAPSHOT)?\\.jar"))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("the release is not built: directory=" + root));
        }
    }

    /** Synchronized, because the tests of several classes run at once. */
    private static synchronized Path build() throws IOException, InterruptedException {
        Path root = Path.of("target", "release-" + COMMIT).toAbsolutePath();
        Path done = root.resolve("built");
        if (Files.exists(done)) {
            return root;
        }
        if (!succeeds(REPOSITORY, "git", "cat-file", "-e", COMMIT + "^{commit}")) {
            String reason = "the rolling upgrade is not tested, because this clone lacks the previous release: commit="
                    + COMMIT + "; run 'git fetch --unshallow', or name a built checkout with -D" + DIRECTORY_PROPERTY;
            System.err.println(reason);
            abort(reason);
        }
        if (Files.exists(root)) {
            Directories.delete(root);
        }
        Files.createDirectories(root);
        run(REPOSITORY, "git", "archive", "--output=" + root.resolve("sources.tar"), COMMIT);
        run(root, "tar", "xf", "sources.tar");
        run(root, "mvn -q -B -ntp package -Dminimal -Dmaven.test.skip -pl extras/tools -am".split(" ", -1));
        Files.createFile(done);
        return root;
    }

    private static void run(Path directory, String... command) throws IOException, InterruptedException {
        assertTrue(succeeds(directory, command), List.of(command) + " failed: log=" + LOG);
    }

    private static boolean succeeds(Path directory, String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(LOG.toFile())
                .start();
        try {
            return process.waitFor() == 0;
        } finally {
            process.destroyForcibly();
        }
    }
}
