package io.tidemark.log;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs an operator's commands on real files. */
final class Shell {
    private Shell() {}

    /** First waits until the clock of the files has advanced, as it has for any operator. Returns the exit code. */
    static int tryRun(Path directory, String command) throws IOException, InterruptedException {
        final Path clock = directory.resolve("clock");
        final long startMs =
                Files.getLastModifiedTime(Files.writeString(clock, "x")).toMillis();
        while (Files.getLastModifiedTime(Files.writeString(clock, "x")).toMillis() < startMs + 15) {
            Thread.onSpinWait();
        }
        return new ProcessBuilder("sh", "-ec", command)
                .directory(directory.toFile())
                .start()
                .waitFor();
    }

    static void run(Path directory, String command) throws IOException, InterruptedException {
        if (tryRun(directory, command) != 0) {
            throw new AssertionError("failed: " + command);
        }
    }
}
